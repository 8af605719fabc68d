// SPDX-License-Identifier: Apache-2.0
#include "slurm.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <string_view>
#include <utility>

#include "base/output/warning.hpp"
#include "vcp/base/system/child_process.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

/// An option of sbatch that would defeat the launcher.
struct ReservedOption {
  std::string_view name;
  std::string_view short_name;
  std::string_view why;
};

constexpr std::string_view kKeepsSecretsOut = "jobs get a fixed environment, without secrets";
constexpr std::string_view kReadsLogs = "the launcher reads the jobs' logs; use --state-dir";
constexpr std::string_view kCountsJobs = "the launcher could not keep track of its jobs";

constexpr auto kReservedOptions = std::to_array<ReservedOption>({
    {"--time", "-t", "use --time-limit, which tells the nodes too"},
    {"--job-name", "-J", "the launcher finds its jobs by their name; use --name"},
    {"--output", "-o", kReadsLogs},
    {"--error", "-e", kReadsLogs},
    {"--export", "", kKeepsSecretsOut},
    {"--export-file", "", kKeepsSecretsOut},
    {"--get-user-env", "", kKeepsSecretsOut},
    {"--wrap", "", "each job runs vcp-node; use --node-program"},
    {"--nodes", "-N", "each job is one node; use --max-jobs"},
    {"--ntasks", "-n", "each job is one node; use --cpus-per-task"},
    {"--array", "-a", kCountsJobs},
    {"--clusters", "-M", kCountsJobs},
    {"--wait", "-W", kCountsJobs},
    {"--test-only", "", "use --dry-run"},
});

// clang-format off
constexpr auto kJobVariables = std::to_array<std::string_view>({
    "PATH", "HOME", "USER", "LOGNAME", "LANG", "TZ", "LD_LIBRARY_PATH", "KRB5CCNAME",
    "SSL_CERT_FILE", "SSL_CERT_DIR",
    "http_proxy", "https_proxy", "all_proxy", "no_proxy", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY",
    "SLURM_CONF", "SLURM_CONF_SERVER",
    "SBATCH_ACCOUNT", "SBATCH_CONSTRAINT", "SBATCH_PARTITION", "SBATCH_QOS", "SBATCH_RESERVATION"});
// clang-format on

/// Returns what to do in place of a variable that sbatch would obey but does not get, or else "".
std::string_view advice_on_variable(std::string_view name) {
  if (std::ranges::find(kJobVariables, name) != kJobVariables.end()) return {};
  if (name == "SLURM_CLUSTERS" || name == "SBATCH_CLUSTERS") {
    return "the jobs go to the local cluster; to use another, run the launcher there";
  }
  if (name == "SLURM_JWT" || name == "SLURM_UMASK" || name == "SBATCH_EXPORT")
    return kKeepsSecretsOut;
  if (name == "SBATCH_TIMELIMIT") return "--time-limit applies";
  if (name == "SBATCH_MEM_PER_NODE") return "give sbatch's --mem after --";
  return name.starts_with("SBATCH_") || name == "SLURM_HINT" ? "options for sbatch go after --"
                                                             : "";
}

/// Runs one of Slurm's commands. They wait without end for a controller that asks them to retry.
Result<std::string> run_slurm_command(std::vector<std::string> words) {
  const std::string program = words.front();
  words.insert(words.begin(), {"timeout", "--foreground", "--verbose", "120"});
  Result<std::string> output = output_of_program(words);
  if (!output && output.error().code == Code::io) output.error().message = program + " failed";
  return output;
}

/// Escapes a path for `--output`, where a percent sign begins a placeholder.
std::string without_placeholders(const std::string& path) {
  std::string escaped;
  for (const char character : path) escaped.append(character == '%' ? 2 : 1, character);
  return escaped;
}

}  // namespace

std::vector<std::string> Slurm::submission() const {
  const auto minutes = std::chrono::ceil<std::chrono::minutes>(time_limit);
  std::vector<std::string> words{"sbatch",
                                 "--parsable",
                                 "--job-name=" + job_name,
                                 "--time=" + std::to_string(minutes.count()),
                                 "--nodes=1",
                                 "--ntasks=1",
                                 "--no-requeue",
                                 "--export=ALL",
                                 "--chdir=" + directory.string(),
                                 "--output=" + without_placeholders(directory) + "/%j.log",
                                 "--wrap=" + command};
  words.insert(words.end(), options.begin(), options.end());
  return words;
}

Result<std::uint64_t> Slurm::submit() const {
  VCP_TRY_ASSIGN(const std::string output, run_slurm_command(submission()));
  return parse_sbatch(output);
}

Result<> Slurm::try_submission() const {
  std::vector<std::string> words = submission();
  words.insert(words.begin() + 1, "--test-only");
  VCP_TRY(run_slurm_command(std::move(words)));
  return {};
}

JobLimits Slurm::check_limits() const {
  std::vector<std::string> given = options;
  if (const char* const partition = std::getenv("SBATCH_PARTITION")) {
    given.insert(given.begin(), {"--partition", partition});
  }
  const auto partitions =
      run_slurm_command({"scontrol", "--all", "--oneliner", "show", "partition"});
  if (!partitions) {
    print_warning(partitions.error().message + ", so the partition is not checked");
    return find_job_limits(given, "", "");
  }
  const std::string config = run_slurm_command({"scontrol", "show", "config"}).value_or("");
  JobLimits limits = find_job_limits(given, *partitions, config);
  if (limits.time && time_limit > *limits.time) {
    print_warning("--time-limit is above the limit of the partition " + limits.partition + ", " +
                  std::to_string(limits.time->count() / 60) +
                  " minutes, so the jobs may never start");
  }
  return limits;
}

Result<std::vector<SlurmJob>> Slurm::list() const {
  std::vector<std::string> words{"squeue",
                                 "--noheader",
                                 "--all",
                                 "--states=all",
                                 "--user=" + std::to_string(::getuid()),
                                 "--name=" + job_name,
                                 "--format=" + std::string(kSqueueFormat)};
  VCP_TRY_ASSIGN(const std::string output, run_slurm_command(std::move(words)));
  return parse_squeue(output);
}

Result<> Slurm::withdraw(const std::vector<std::uint64_t>& ids) const {
  if (ids.empty()) return {};  // Without ids, scancel would take all of the user's queued jobs.
  std::vector<std::string> words{"scancel", "--quiet", "--state=PENDING"};
  for (const std::uint64_t id : ids) words.push_back(std::to_string(id));
  VCP_TRY(run_slurm_command(std::move(words)));
  return {};
}

std::filesystem::path Slurm::log_of(std::uint64_t id) const {
  return directory / (std::to_string(id) + ".log");
}

std::string sbatch_option_problem(const std::string& word) {
  const std::string name = word.substr(0, word.find('='));
  for (const auto& [reserved, short_name, why] : kReservedOptions) {
    const bool is_abbreviation = name.size() > 2 && reserved.starts_with(name);
    if (is_abbreviation || (!short_name.empty() && word.starts_with(short_name))) {
      return "sbatch's " + std::string(reserved) + " cannot be given: " + std::string(why);
    }
  }
  return {};
}

void warn_of_ignored_slurm_settings(const std::vector<std::string>& options) {
  for (const std::string& word : options) {
    if (!word.starts_with("--ntasks-") && !word.starts_with("--tasks")) continue;
    print_warning(word.substr(0, word.find('=')) +
                  " is ignored: each job is one task; use --cpus-per-task for more processors");
  }
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view variable = *entry;
    const std::string name(variable.substr(0, variable.find('=')));
    const std::string_view advice = advice_on_variable(name);
    if (!advice.empty()) print_warning(name + " is ignored: " + std::string(advice));
  }
}

void keep_only_job_environment() {
  std::vector<std::pair<std::string, std::string>> kept;
  for (const std::string_view variable : kJobVariables) {
    const std::string name(variable);
    if (const char* const value = std::getenv(name.c_str())) kept.emplace_back(name, value);
  }
  ::clearenv();
  for (const auto& [name, value] : kept) ::setenv(name.c_str(), value.c_str(), 1);
}

}  // namespace vcp::cli
