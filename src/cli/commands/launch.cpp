// SPDX-License-Identifier: Apache-2.0
// `vcp nodes launch slurm`: turns its flags into the jobs' command and the description of the pool.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <iostream>

#include "base/files/cache_directory.hpp"
#include "base/output/warning.hpp"
#include "command.hpp"
#include "invitations.hpp"
#include "launch/join_token.hpp"
#include "launch/launcher.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/system/child_process.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/system/trusted_folder.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/shell_word.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"
#include "vcp/config/duration.hpp"
#include "vcp/config/paths.hpp"
#include "vcp/model/node_defaults.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

/// The part of a job in which its node can run no task. Tasks still run during the grace period.
constexpr auto kJobOverhead = node_defaults::kStartTime + node_defaults::kHandOverTime;

struct LaunchArguments {
  std::uint32_t max_jobs = 0;
  std::uint32_t backlog = 4;
  std::string time_limit;
  std::string idle_exit = "1m";
  std::string interval = "5s";
  std::string name = "slurm";
  std::vector<std::string> labels;
  std::string region = node_defaults::kRegion;
  bool gpu = false;
  std::uint32_t memory_mb = 0;
  std::string join_token_file;
  std::string url;
  std::string state_dir;
  std::string shared_dir;
  std::string node_program;
  std::string node_config;
  bool dry_run = false;
  std::vector<std::string> sbatch_options;
};

std::chrono::seconds launch_seconds(const std::string& duration) {
  return std::chrono::floor<std::chrono::seconds>(duration_of(duration).value_or(Duration()));
}

/// Jobs run in another directory, so they need whole paths.
std::string path_for_jobs(const fs::path& path) {
  std::error_code error;
  const fs::path whole = fs::absolute(path, error);
  return error ? path.string() : whole.string();
}

std::string as_shell_line(const std::vector<std::string>& words) {
  std::string line;
  for (const std::string& word : words) line += (line.empty() ? "" : " ") + shell_word(word);
  return line;
}

Result<fs::path> launch_state_directory(const LaunchArguments& arguments) {
  if (!arguments.state_dir.empty()) return path_for_jobs(arguments.state_dir);
  VCP_TRY_ASSIGN(const fs::path directory, state_directory());
  return path_for_jobs(directory);
}

/// Creates the launcher's private directory, and returns the lock that keeps a second one out.
Result<File> enter_launch_directory(const fs::path& directory) {
  if (const auto opened = open_trusted_folder(directory); !opened) {
    return fail(opened.error().code, "--state-dir cannot hold a token: " + opened.error().message);
  }
  VCP_TRY_ASSIGN(File lock, File::open(directory / "lock", O_RDWR | O_CREAT));
  VCP_TRY_ASSIGN(const bool is_locked, lock.lock());
  if (is_locked) return lock;
  return fail(Code::conflict, "a launcher is already running in " + directory.string() +
                                  "; give a second one another --name");
}

/// Returns the vcp-node beside this program, or else leaves it to the job's PATH.
std::string node_program_for_jobs(const std::string& given) {
  if (!given.empty()) return given.contains('/') ? path_for_jobs(given) : given;
  std::error_code error;
  const fs::path beside = fs::read_symlink("/proc/self/exe", error).parent_path() / "vcp-node";
  return !error && fs::exists(beside, error) ? beside.string() : "vcp-node";
}

std::vector<std::string> labels_of_pool(const LaunchArguments& arguments) {
  std::vector<std::string> labels = arguments.labels;
  labels.push_back(std::string(kLauncherLabel) + "=" + arguments.name);
  return labels;
}

/// Returns the line that a job runs. With `exec`, Slurm's signals reach the node itself.
std::string command_of_job(const LaunchArguments& arguments,
                           const client::SessionOptions& connection, const fs::path& token_file,
                           const fs::path& shared_dir) {
  std::vector<std::string> words{"exec", node_program_for_jobs(arguments.node_program),
                                 "--ephemeral"};
  const auto add = [&words](const char* flag, const std::string& value) {
    words.insert(words.end(), {flag, value});
  };
  add("--coordinator", connection.server);
  add("--token-file", token_file.string());
  add("--time-limit", std::to_string(launch_seconds(arguments.time_limit).count()));
  add("--idle-exit", std::to_string(launch_seconds(arguments.idle_exit).count()));
  add("--shared-dir", shared_dir.string());
  add("--region", arguments.region);
  if (!connection.ca_file.empty()) add("--ca-file", path_for_jobs(connection.ca_file));
  if (!arguments.node_config.empty()) add("--config", path_for_jobs(arguments.node_config));
  if (arguments.memory_mb > 0) add("--memory-mb", std::to_string(arguments.memory_mb));
  if (arguments.gpu) words.emplace_back("--gpu");
  for (const std::string& label : labels_of_pool(arguments)) add("--label", label);
  return as_shell_line(words) + " --label " + std::string(kSlurmJobLabel) + "=$SLURM_JOB_ID";
}

Launcher::Settings launcher_settings(const LaunchArguments& arguments, const std::string& owner) {
  const auto working_time = launch_seconds(arguments.time_limit) - kJobOverhead;
  std::string pool = "max_nodes=" + std::to_string(arguments.max_jobs) +
                     "&time_limit_sec=" + std::to_string(working_time.count()) +
                     "&region=" + client::percent_encode(arguments.region) +
                     "&owner=" + client::percent_encode(owner) + (arguments.gpu ? "&gpu=true" : "");
  for (const std::string& label : labels_of_pool(arguments)) {
    pool += "&label=" + client::percent_encode(label);
  }
  return {.name = arguments.name,
          .pool = std::move(pool),
          .max_jobs = arguments.max_jobs,
          .backlog = arguments.backlog,
          .memory_mb = arguments.memory_mb,
          .interval = launch_seconds(arguments.interval)};
}

/// Finds the commonest reasons for which every node would fail to start, or share nothing.
Result<> check_files_of_nodes(const LaunchArguments& arguments, const fs::path& shared_dir) {
  if (const Result<> trusted = check_trusted_folder(shared_dir); !trusted) {
    return fail(trusted.error().code, "--shared-dir: " + trusted.error().message);
  }
  if (arguments.node_program.contains('/') && ::access(arguments.node_program.c_str(), X_OK) != 0) {
    print_warning("--node-program: " + arguments.node_program +
                  " is no program on this machine; the compute nodes must have it");
  }
  return {};
}

/// Has vcp-node check its settings as it would in a job with these limits.
Result<> check_settings_of_nodes(const LaunchArguments& arguments, const JobLimits& limits) {
  const std::string job_memory = std::to_string(limits.memory_mb.value_or(0));
  if (limits.memory_mb && arguments.memory_mb > *limits.memory_mb) {
    print_warning("--memory-mb is more than a job's " + job_memory +
                  " MiB of memory, so Slurm may kill the jobs; ask for more with -- --mem=SIZE");
  }
  if (arguments.node_config.empty()) return {};
  // The flag overrides the file's memory, and 0 stands for no limit.
  ::setenv("SLURM_MEM_PER_NODE", arguments.memory_mb > 0 ? "0" : job_memory.c_str(), 1);
  const Result<std::string> checked = output_of_program(
      {node_program_for_jobs(""), "--config", path_for_jobs(arguments.node_config), "check"});
  ::unsetenv("SLURM_MEM_PER_NODE");
  if (checked) return {};
  if (checked.error().code != Code::not_found) {
    return fail(Code::invalid, "--node-config: vcp-node refuses " + arguments.node_config);
  }
  print_warning("--node-config is not checked, since this machine has no vcp-node");
  return {};
}

Result<Exit> show_launch(Session& session, const Slurm& slurm, const LaunchArguments& arguments,
                         const std::string& owner) {
  const JobLimits limits = slurm.check_limits();
  VCP_TRY(check_settings_of_nodes(arguments, limits));
  VCP_TRY(print(as_shell_line(slurm.submission()) + "\n"));
  VCP_TRY(slurm.try_submission());
  VCP_TRY_ASSIGN(
      const std::string forecast,
      Launcher(session, slurm, launcher_settings(arguments, owner)).forecast(limits.memory_mb));
  std::cerr << "vcp: Slurm accepts this job; " << forecast << '\n';
  return Exit::success;
}

Result<Exit> launch_on_slurm(Session& session, const ConnectionSettings& given,
                             const LaunchArguments& arguments) {
  VCP_TRY_ASSIGN(const client::SessionOptions connection, find_connection(given));
  client::SessionOptions for_jobs = connection;
  for_jobs.server =
      arguments.url.empty() ? address_for_nodes(session, connection.server) : arguments.url;
  // The name tells this launcher's jobs from those that the user runs for another mesh.
  const std::string job_name =
      "vcp-" + arguments.name + "-" + sha256(connection.server).hex().substr(0, 8);
  VCP_TRY_ASSIGN(const fs::path state, launch_state_directory(arguments));
  const fs::path directory = state / job_name;
  const fs::path token_file = directory / "join.token";
  const fs::path shared_dir = arguments.shared_dir.empty()
                                  ? state / "shared"
                                  : fs::path(path_for_jobs(arguments.shared_dir));
  const Slurm slurm{.job_name = job_name,
                    .directory = directory,
                    .time_limit = launch_seconds(arguments.time_limit),
                    .command = command_of_job(arguments, for_jobs, token_file, shared_dir),
                    .options = arguments.sbatch_options};

  JoinToken token{.text = {}, .owner = "default"};
  if (!arguments.join_token_file.empty()) {
    VCP_TRY_ASSIGN(token, read_join_token(connection, arguments.join_token_file));
  }
  warn_of_ignored_slurm_settings(arguments.sbatch_options);
  if (arguments.dry_run) keep_only_job_environment();
  VCP_TRY(check_files_of_nodes(arguments, shared_dir));
  if (arguments.dry_run) return show_launch(session, slurm, arguments, token.owner);
  VCP_TRY_ASSIGN(const File lock, enter_launch_directory(directory));
  if (token.text.empty()) {
    VCP_TRY_ASSIGN(token, reuse_or_create_join_token(session, connection, token_file, job_name));
  }
  VCP_TRY(replace_file(token_file, token.text + "\n"));
  keep_only_job_environment();
  std::cerr << "vcp: the jobs are called " << job_name << ", and write their logs to "
            << directory.string() << '\n';
  return to_exit(Launcher(session, slurm, launcher_settings(arguments, token.owner)).run());
}

std::string launcher_name_problem(const std::string& name) {
  const auto is_allowed = [](char c) { return is_alpha(c) || is_digit(c) || c == '-' || c == '_'; };
  const bool is_valid = !name.empty() && name.size() <= 32 && std::ranges::all_of(name, is_allowed);
  return is_valid ? "" : "must be 1 to 32 letters, digits, '_' and '-'";
}

std::string pool_label_problem(const std::string& label) {
  const std::string key = label.substr(0, label.find('='));
  if (key.empty() || key == label) return "must be KEY=VALUE";
  return key == kLauncherLabel || key == kSlurmJobLabel ? key + " is set by the launcher" : "";
}

CLI::Option* add_launch_duration(CLI::App& verb, const std::string& flag, std::string& value,
                                 const std::string& least, const std::string& help) {
  const auto problem = [least](const std::string& text) {
    if (!duration_of(text)) return positive_duration_problem(text);
    return duration_of(text) < duration_of(least) ? "must be at least " + least : "";
  };
  return verb.add_option(flag, value, help)->type_name("DURATION")->check(problem);
}

void declare_launched_jobs(CLI::App& verb, LaunchArguments& arguments) {
  verb.add_option("--max-jobs", arguments.max_jobs, "most jobs at a time, queued or running")
      ->check(CLI::Range(1, 100'000))
      ->required();
  add_launch_duration(
      verb, "--time-limit", arguments.time_limit, "1m",
      "time limit of each job, such as 30m, 4h or 04:00:00; a plain number is seconds")
      ->required();
  add_bounded(verb, "--backlog", arguments.backlog, 1, 100'000,
              "most jobs that wait in Slurm's queue");
  add_launch_duration(verb, "--idle-exit", arguments.idle_exit, "1s",
                      "time without work after which a job ends")
      ->capture_default_str();
  add_launch_duration(verb, "--interval", arguments.interval, "1s",
                      "time between two looks at the demand and the queue")
      ->capture_default_str();
  verb.add_option("--name", arguments.name,
                  "tells several launchers apart; the nodes get it as the label launcher")
      ->check(launcher_name_problem)
      ->capture_default_str();
  verb.add_option("--state-dir", arguments.state_dir,
                  "folder for the join token and the jobs' logs, which the compute nodes must see "
                  "(default: ~/.local/state/ambient-vcp)")
      ->type_name("DIR");
  verb.add_flag("--dry-run", arguments.dry_run,
                "print the sbatch command and have Slurm check it, but submit nothing");
  // sbatch has none of the launcher's flags, and a --dry-run that went there would have no effect.
  const auto misplaced = [&verb](const std::string& word) -> std::string {
    const std::string name = word.substr(0, word.find('='));
    const bool is_own = name.starts_with("--") && verb.get_option_no_throw(name) != nullptr;
    return is_own ? name + " is a flag of the launcher, so it must come before --" : "";
  };
  add_repeated(verb, "--sbatch,OPTIONS", arguments.sbatch_options,
               "options for sbatch, after --, such as --partition=short --cpus-per-task=8")
      ->option_text("OPTION")
      ->check(sbatch_option_problem)
      ->check(misplaced);
}

void declare_launched_nodes(CLI::App& verb, LaunchArguments& arguments) {
  add_repeated(verb, "--label", arguments.labels,
               "label of the nodes, as KEY=VALUE; can be repeated")
      ->option_text("K=V")
      ->check(pool_label_problem);
  verb.add_option("--region", arguments.region, "region of the nodes")->capture_default_str();
  verb.add_flag("--gpu", arguments.gpu, "make the nodes report a GPU");
  verb.add_option("--memory-mb", arguments.memory_mb,
                  "each node's memory for tasks (default: taken from its allocation)")
      ->check(CLI::Range(64, 10'000'000));
  add_path(verb, "--join-token-file", arguments.join_token_file,
           "file with a join token for ephemeral nodes (default: create one, which needs "
           "an administrator's token)");
  verb.add_option("--url", arguments.url,
                  "address under which the compute nodes reach the coordinator (default: as for "
                  "vcp nodes invite)")
      ->type_name("URL")
      ->check(urls_problem);
  verb.add_option("--shared-dir", arguments.shared_dir,
                  "folder in which the nodes share downloads and compiled code (default: shared "
                  "in the folder of --state-dir)")
      ->type_name("DIR");
  add_path(verb, "--node-program", arguments.node_program,
           "vcp-node on the compute nodes (default: the one beside vcp)");
  add_path(verb, "--node-config", arguments.node_config, "file with further settings of vcp-node");
}

}  // namespace

void add_launch(const Group& nodes, const ConnectionSettings& settings) {
  auto arguments = std::make_shared<LaunchArguments>();
  const Group launch =
      nodes.add_group("launch", "Start nodes on a cluster while tasks are waiting");
  launch.app.require_subcommand(1);
  CLI::App* slurm = launch.add(
      {"slurm", "Submit Slurm jobs that run nodes while there is demand, until interrupted", kPlain,
       "--max-jobs 20 --time-limit 4h -- --partition=short"},
      arguments, [&settings](Session& s, const LaunchArguments& given) {
        return launch_on_slurm(s, settings, given);
      });
  begin_options(*slurm, "Jobs");
  declare_launched_jobs(*slurm, *arguments);
  begin_options(*slurm, "Nodes");
  declare_launched_nodes(*slurm, *arguments);
}

}  // namespace vcp::cli
