// SPDX-License-Identifier: Apache-2.0

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <iostream>
#include <iterator>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <thread>
#include <utility>

#include "command.hpp"
#include "commands/modules.hpp"
#include "count_option.hpp"
#include "csv.hpp"
#include "csv_values.hpp"
#include "files/files.hpp"
#include "files/output_file.hpp"
#include "json/responses.hpp"
#include "output/print.hpp"
#include "output/progress.hpp"
#include "output/warning.hpp"
#include "set_results.hpp"
#include "set_waiting.hpp"
#include "signal_callback.hpp"
#include "submit/task_files.hpp"
#include "sweep.hpp"
#include "sweep_checks.hpp"
#include "sweep_paths.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"
#include "vcp/config/config.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMaxTableBytes = std::size_t{1} << 30;

/// Limits on one batch of submissions, in tasks and in bytes.
constexpr std::size_t kMaxBatch = 1'000;
constexpr std::size_t kMaxBatchBytes = std::size_t{8} << 20;

/// The delay before retrying when the server has no room for more tasks.
constexpr std::chrono::seconds kRetryDelay{2};

struct SweepArguments {
  std::string file;
  Submission pattern;
  std::string on_failure;
  std::string table;
  std::string folder;
  bool reads_folder = false;  ///< whether each task's input is its file in `folder`
  std::uint64_t count = 1;
  SetTarget target;
  bool no_wait = false;
};

Result<> add_table(Combinations& all, const std::string& path) {
  VCP_TRY_ASSIGN(const auto bytes, read_file(path, kMaxTableBytes));
  auto csv = read_csv(bytes);
  if (!csv) return fail(csv.error().code, path + ": " + csv.error().message);
  if (const Result<> room = all.check_room(csv->names.size()); !room) {
    return fail(Code::invalid, path + ": has too many columns: " + room.error().message);
  }
  auto warnings = read_numbers(*csv);
  if (!warnings) return fail(warnings.error().code, path + ": " + warnings.error().message);
  std::ranges::move(find_odd_rows(*csv), std::back_inserter(*warnings));
  for (const std::string& warning : *warnings) print_warning(path + ": " + warning);
  return all.add(std::move(csv->names), std::move(csv->rows));
}

/// Adds the parameter `file`, whose values are the sorted names of a folder's non-hidden files.
Result<> add_folder(Combinations& all, const std::string& path) {
  std::vector<std::string> names;
  std::vector<std::string> others;
  std::error_code error;
  for (fs::directory_iterator at(path, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename().string();
    if (name.starts_with('.')) continue;
    if (!at->is_regular_file(error)) {
      others.push_back(name);
      continue;
    }
    if (!is_utf8(name)) return fail(Code::invalid, path + ": a file has a name that is not UTF-8");
    names.push_back(name);
  }
  if (error) return fail(Code::io, path + ": " + error.message());
  if (!others.empty()) {
    print_warning(path + ": folders and broken links get no task: " + list_names(others));
  }
  if (names.empty()) return fail(Code::invalid, path + ": there are no files in it");
  std::ranges::sort(names);
  std::vector<std::vector<std::string>> rows;
  for (std::string& name : names) rows.push_back({std::move(name)});
  return all.add({"file"}, std::move(rows));
}

bool uses_run(const Submission& pattern) {
  return std::ranges::any_of(templates_of(pattern), [](const std::string& text) {
    const std::vector<std::string> names = find_placeholders(text, {{"run", "0"}}).names;
    return std::ranges::find(names, "run") != names.end();
  });
}

Result<Combinations> combine(const SweepArguments& arguments, FreeTable parameters,
                             bool has_count) {
  Combinations all;
  if (const Result<> room = all.check_room(parameters.size()); !room) {
    return fail(Code::invalid, arguments.file + ": " + room.error().message);
  }
  for (auto& [name, values] : parameters) {
    if (values.empty()) {
      return fail(Code::invalid,
                  arguments.file + ": " + name +
                      " is an empty list, so there are no parameters to run the program with");
    }
    warn_about_odd_numbers(name, values);
    std::vector<std::vector<std::string>> rows;
    for (std::string& value : values) rows.push_back({std::move(value)});
    VCP_TRY(all.add({name}, std::move(rows)));
  }
  Result<> added;
  if (!arguments.table.empty()) added = add_table(all, arguments.table);
  if (added && !arguments.folder.empty()) added = add_folder(all, arguments.folder);
  VCP_TRY(added);
  all.repeat(arguments.count, has_count && uses_run(arguments.pattern));
  return all;
}

/// Reads the inputs of many tasks. Uploads each large file once, and caches the last small one.
class InputCache {
 public:
  explicit InputCache(Session& session) : session_(session) {}

  Result<Input> read(const std::string& path) {
    if (path.empty()) return Input();
    if (const auto known = blobs_.find(path); known != blobs_.end()) {
      return Input{.blob_id = known->second};
    }
    if (path != path_) {
      VCP_TRY_ASSIGN(auto bytes, read_file(path, kMaxInputBytes));
      if (bytes.size() > kMaxInlineInputBytes) return upload(path, bytes);
      bytes_ = std::move(bytes);
      path_ = path;
    }
    return Input{.bytes = bytes_};
  }

 private:
  Result<Input> upload(const std::string& path, const std::string& bytes) {
    VCP_TRY_ASSIGN(Input input, upload_input(session_, bytes));
    blobs_.emplace(path, input.blob_id);
    return input;
  }

  Session& session_;
  std::map<std::string, std::string> blobs_;
  std::string path_;   ///< the path of the last small input
  std::string bytes_;  ///< the content of the last small input
};

/// The result of submitting a batch: how many tasks were accepted, and why the next was rejected.
struct BatchResult {
  std::uint32_t tasks = 0;
  std::string refusal = {};
  bool is_temporary = false;  ///< whether the rejection is temporary
};

Result<BatchResult> submit_batch(Session& session, const std::string& lines) {
  VCP_TRY_ASSIGN(const auto response, session.post("/tasks/batch", lines, "application/x-ndjson"));
  BatchResult taken;
  for (std::string_view rest = response; !rest.empty();) {
    const std::size_t end = std::min(rest.find('\n'), rest.size() - 1);
    VCP_TRY_ASSIGN(const auto line, parse_response<BatchLine>(rest.substr(0, end)));
    rest.remove_prefix(end + 1);
    if (line.problem) {
      taken.refusal = line.problem->detail;
      taken.is_temporary = line.problem->status == 429 || line.problem->status == 503;
      return taken;
    }
    ++taken.tasks;
  }
  return taken;
}

/// Submits the tasks of a sweep as one set.
class SweepSubmitter {
 public:
  SweepSubmitter(Session& session, const SweepArguments& arguments, SweepPaths& paths,
                 const Combinations& all, std::uint32_t count)
      : session_(session),
        arguments_(arguments),
        paths_(paths),
        all_(all),
        count_(count),
        inputs_(session) {}

  /// Checks that every task can be built, before any is submitted.
  [[nodiscard]] Result<> check() {
    ReplicateCheck replicates;
    RoundingCheck roundings(arguments_.pattern, all_.at(0));
    bool lacks_input = false;
    for (std::uint32_t index = 0; index < count_; ++index) {
      const auto task = task_at(index);
      if (!task) return refused(index, task.error().message);
      if (const Result<> good = check_values(task->parameters); !good) {
        return refused(index, good.error().message);
      }
      roundings.add(task->parameters, index);
      replicates.add(*task, index);
      if (task->input.empty() && !arguments_.pattern.input.empty() &&
          !std::exchange(lacks_input, true)) {
        print_warning(describe(task->parameters, index) + " has no input: its path is empty");
      }
      if (task->input.empty() || task->input == "-") continue;
      std::error_code ignored;
      if (!fs::exists(task->input, ignored)) {
        return refused(index, task->input + ": there is no such file");
      }
      if (!arguments_.target.folder.empty() || !arguments_.target.csv.empty()) {
        sources_.insert(task->input);
      }
    }
    has_twins_ = replicates.warn(all_);
    return {};
  }

  /// Returns the files on this machine that the tasks read, if the results go into files.
  [[nodiscard]] std::set<std::string> take_sources() { return std::move(sources_); }

  /// Creates the set, submits its tasks, and returns its id.
  Result<std::string> submit() {
    VCP_TRY_ASSIGN(const auto module, find_module(session_, arguments_.pattern.module));
    module_id_ = module.module_id;
    if (!has_twins_) warn_about_shared_seed(arguments_.pattern, module, count_, arguments_.count);
    VCP_TRY_ASSIGN(const auto files,
                   map_files(arguments_.pattern.files, [this](const std::string& path) {
                     return paths_.find("file", path);
                   }));
    sources_.merge(sources_of(files, arguments_.table));
    sources_.insert({arguments_.file, arguments_.pattern.module});
    VCP_TRY(check_target());
    auto sent = send_files(session_, files, 0);  // once for all tasks
    VCP_TRY(sent);
    files_ = std::move(*sent);
    const SignalHold interruption(
        "\nvcp: cancelling the set, because not all of its tasks have been submitted\n");
    VCP_TRY(create());
    Progress progress;
    for (std::uint32_t next = 0;;) {
      if (interruption.signal_received()) {
        const Error end = give_up({.code = Code::io, .message = "interrupted"}).error();
        std::cerr << "vcp: " << end.message << '\n';
        return std::unexpected(end);
      }
      if (next == count_) return set_;
      progress.show("submitting", static_cast<double>(next) / count_, "");
      const auto taken = submit_from(next);
      if (!taken || (!taken->refusal.empty() && !taken->is_temporary)) {
        return give_up(taken ? refused(next + taken->tasks, taken->refusal).error()
                             : taken.error());
      }
      next += taken->tasks;
      if (taken->is_temporary) std::this_thread::sleep_for(kRetryDelay);
    }
  }

 private:
  /// Checks that the result table's folder exists, and that the table will not overwrite an input.
  [[nodiscard]] Result<> check_target() const {
    const SetTarget& target = arguments_.target;
    if (arguments_.no_wait) return {};
    if (!target.folder.empty()) {
      const fs::path index = fs::path(target.folder) / kIndexFile;
      VCP_TRY(check_not_an_input(index.string(), sources_));
    }
    const fs::path parent = fs::path(target.csv).parent_path();
    std::error_code ignored;
    if (!parent.empty() && !fs::is_directory(parent, ignored)) {
      return fail(Code::io,
                  target.csv + " cannot be written: there is no folder " + parent.string());
    }
    return check_not_an_input(target.csv, sources_);
  }

  Result<Submission> task_at(std::uint32_t index) {
    auto task = fill_in(arguments_.pattern, all_.at(index), index);
    VCP_TRY(task);
    task->input = arguments_.reads_folder ? (fs::path(arguments_.folder) / task->input).string()
                                          : paths_.find("input", task->input);
    return task;
  }

  [[nodiscard]] std::unexpected<Error> refused(std::uint32_t index, const std::string& why) const {
    return fail(Code::invalid,
                terminal::strip_controls(describe(all_.at(index), index)) + ": " + why);
  }

  Result<> create() {
    Json body{{"name", arguments_.pattern.name}, {"tasks", count_}};
    if (!arguments_.on_failure.empty()) body["on_failure"] = arguments_.on_failure;
    const auto response = session_.post("/sets", to_text(body), "application/json");
    VCP_TRY_ASSIGN(set_, string_member(response, "set_id"));
    return {};
  }

  Result<BatchResult> submit_from(std::uint32_t first) {
    std::string lines;
    for (std::uint32_t index = first; index < count_; ++index) {
      if (index - first == kMaxBatch || lines.size() > kMaxBatchBytes) break;
      VCP_TRY_ASSIGN(auto task, task_at(index));
      task.set_id = set_;
      VCP_TRY_ASSIGN(const auto input, inputs_.read(task.input));
      lines += submission_body(task, module_id_, input, files_) + '\n';
    }
    return submit_batch(session_, lines);
  }

  /// Cancels the incomplete set, which is useless, and adds the outcome to `error`.
  std::unexpected<Error> give_up(Error error) {
    const auto cancelled =
        session_.post("/sets/" + client::percent_encode(set_) + "/cancel", {}, {});
    error.message += cancelled ? "; the set is cancelled" : "; set " + set_ + " is incomplete";
    return std::unexpected(std::move(error));
  }

  Session& session_;
  const SweepArguments& arguments_;
  SweepPaths& paths_;
  const Combinations& all_;
  const std::uint32_t count_;
  InputCache inputs_;
  std::set<std::string> sources_;
  bool has_twins_ = false;
  std::vector<SentFile> files_;
  std::string module_id_;
  std::string set_;
};

/// Resolves the paths that are the same for all tasks.
void find_paths(SweepArguments& arguments, SweepPaths& paths) {
  Submission& pattern = arguments.pattern;
  pattern.module = paths.find_program(pattern.module);
  arguments.table = paths.find("parameters_file", arguments.table);
  arguments.folder = paths.find("input_folder", arguments.folder);
  arguments.reads_folder =
      !arguments.folder.empty() && pattern.input.empty() && pattern.inputs.empty();
  if (arguments.reads_folder) pattern.input = "{file}";
  if (!arguments.no_wait) {
    paths.check_output("out", arguments.target.folder);
    paths.check_output("csv", arguments.target.csv);
  } else if (!arguments.target.folder.empty() || !arguments.target.csv.empty()) {
    print_warning("with --no-wait nothing is written; `vcp sets output` takes --out and --csv");
  }
}

Result<Exit> run(Session& session, CLI::App& app, SweepArguments& arguments) {
  SweepPaths paths(app, arguments.file);
  auto parameters = read_settings_file(app, arguments.file, "parameters");
  if (!parameters) return usage_error(parameters.error().message);
  if (arguments.pattern.module.empty()) return usage_error(arguments.file + ": program is missing");
  find_paths(arguments, paths);
  VCP_TRY_ASSIGN(const auto all,
                 combine(arguments, std::move(*parameters), app.count("--count") > 0));
  VCP_TRY_ASSIGN(const auto count, all.count());
  if (const Result<> used = check_parameter_use(app, arguments.pattern, all.at(0)); !used) {
    return usage_error(arguments.file + ": " + used.error().message);
  }

  if (!arguments.target.folder.empty() && !arguments.no_wait) {
    VCP_TRY(make_folder(arguments.target.folder));
  }
  SweepSubmitter run(session, arguments, paths, all, count);
  VCP_TRY(run.check());
  VCP_TRY_ASSIGN(const auto set, run.submit());
  if (arguments.no_wait) return print(set + "\n");
  const auto exit = wait_for_set(session, set);
  VCP_TRY(exit);
  arguments.target.inputs = run.take_sources();
  if (const Result<> collected = collect(session, set, arguments.target); !collected) {
    return fail(collected.error().code,
                collected.error().message + "; `vcp sets output " + set + "` writes the outputs");
  }
  return exit;
}

}  // namespace

void add_set_submit(CLI::App& sets, Commands& commands) {
  CLI::App* run_app =
      sets.add_subcommand("submit", "Run a program with many parameters, described by a TOML file");
  auto arguments = std::make_shared<SweepArguments>();
  // CLI11 2.4 refuses a positional argument that has the name of an option, such as --file.
  run_app
      ->add_option("sweep", arguments->file,
                   "TOML file that describes the sweep; it can also set any of these options")
      ->type_name("FILE")
      ->required();
  run_app
      ->add_option("--program", arguments->pattern.module,
                   "WebAssembly file, binary or text, or a module's name or id")
      ->type_name("FILE");
  run_app->add_option("--argv", arguments->pattern.argv, "the program's arguments")
      ->allow_extra_args(false);
  run_app
      ->add_option("--parameters-file", arguments->table,
                   "CSV file with a column for each parameter")
      ->type_name("FILE");
  run_app
      ->add_option("--input-folder", arguments->folder,
                   "run the program on each file in this folder")
      ->type_name("FOLDER");
  add_count(*run_app, "--count", arguments->count,
            "run each combination of parameters this many times")
      ->check(CLI::Range(1, 1'000'000));
  run_app
      ->add_option("--on-failure", arguments->on_failure,
                   "what to do with the other tasks when one fails")
      ->type_name("{continue,cancel}");
  declare_files(*run_app, arguments->pattern.files);
  declare(*run_app, arguments->target);
  declare_options(*run_app, arguments->pattern);
  run_app->add_flag("--no-wait", arguments->no_wait, "print the set's id and exit");
  commands.push_back(
      {run_app, [run_app, arguments](Session& s) { return run(s, *run_app, *arguments); }});
}

}  // namespace vcp::cli
