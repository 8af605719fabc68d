// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <iterator>
#include <utility>

#include "base/csv/csv.hpp"
#include "base/csv/csv_values.hpp"
#include "base/files/file_kinds.hpp"
#include "base/files/files.hpp"
#include "base/files/output_file.hpp"
#include "base/output/warning.hpp"
#include "command.hpp"
#include "sets/job_repair.hpp"
#include "sets/set_results.hpp"
#include "sets/set_waiting.hpp"
#include "sweep/kept_files.hpp"
#include "sweep/sweep.hpp"
#include "sweep/sweep_checks.hpp"
#include "sweep/sweep_paths.hpp"
#include "sweep/sweep_submitter.hpp"
#include "tasks/advice.hpp"
#include "tasks/scripts/packages.hpp"
#include "tasks/task_files.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"
#include "vcp/config/config.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kMaxTableBytes = std::size_t{1} << 30;

Result<> add_table(Combinations& all, const std::string& path, const std::string& encoding) {
  VCP_TRY_ASSIGN(const auto bytes, read_table_file(path, kMaxTableBytes, encoding));
  auto csv = read_csv(bytes);
  if (!csv) return fail(csv.error().code, path + ": " + csv.error().message);
  drop_row_numbers(*csv);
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
  VCP_TRY_ASSIGN(auto names, list_input_folder(path));
  if (!std::ranges::all_of(names, is_utf8)) {
    return fail(Code::invalid, path + ": a file has a name that is not UTF-8");
  }
  std::vector<std::vector<std::string>> rows;
  for (std::string& name : names) rows.push_back({std::move(name)});
  return all.add({"file"}, std::move(rows));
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
  if (!arguments.table.empty()) added = add_table(all, arguments.table, arguments.encoding);
  if (added && !arguments.folder.empty()) added = add_folder(all, arguments.folder);
  VCP_TRY(added);
  all.repeat(arguments.count, has_count && uses_placeholder(arguments.pattern, "run"));
  return all;
}

/// Resolves the paths that are the same for all tasks.
void find_paths(SweepArguments& arguments, SweepPaths& paths) {
  Submission& pattern = arguments.pattern;
  pattern.module = paths.find_program(pattern.module);
  arguments.table = paths.find("parameters_file", arguments.table);
  arguments.folder = paths.find("input_folder", arguments.folder);
  arguments.reads_folder =
      !arguments.folder.empty() && pattern.input.empty() && pattern.inputs.empty();
  if (arguments.reads_folder) pattern.input = "{file}";
  if (!arguments.keep_files.empty()) arguments.target.folder = arguments.keep_files;
  if (!arguments.no_wait) {
    paths.check_output(arguments.keep_files.empty() ? "out" : "keep_files",
                       arguments.target.folder);
    paths.check_output("csv", arguments.target.csv);
  } else if (!arguments.target.folder.empty() || !arguments.target.csv.empty()) {
    print_warning("with --no-wait nothing is written; `vcp sets output` takes --out and --csv");
  }
}

Result<Exit> submit_and_collect(Session& session, SweepArguments& arguments, SweepPaths& paths,
                                const Combinations& all, std::uint32_t count) {
  if (!arguments.target.folder.empty() && !arguments.no_wait) {
    VCP_TRY(make_folder(arguments.target.folder));
  }
  VCP_TRY_ASSIGN(SubmittedSweep submitted, submit_sweep(session, arguments, paths, all, count));
  const std::string& set = submitted.set_id;
  if (arguments.no_wait) return print(set + "\n");
  if (arguments.target.repair) VCP_TRY(repair_job(session, {set}));
  const auto exit = wait_for_set(session, set);
  VCP_TRY(exit);
  const bool may_want_out = arguments.keep_files.empty() && !arguments.target.folder.empty();
  // With scratch space, a program that writes its result elsewhere does not even fail.
  const bool may_have_written = *exit == Exit::failure || arguments.pattern.scratch_mb;
  if (may_have_written && may_want_out && !arguments.pattern.out_mb &&
      !arguments.pattern.segments) {
    print_warning("the tasks had no /out; if the program writes files, add --out-mb N; " +
                  std::string(kWorkingFolderAdvice));
  }
  for (const auto& [name, value] : all.at(0)) {
    if (!uses_placeholder(arguments.pattern, name)) arguments.target.unused_parameters.insert(name);
  }
  arguments.target.inputs = std::move(submitted.sources);
  if (const auto collected = collect(session, set, arguments.target); !collected) {
    return fail(collected.error().code,
                collected.error().message + "; `vcp sets output " + set + "` writes the outputs");
  }
  return exit;
}

/// A flag replaces the file's whole list of K=V, although it looks like an addition.
void warn_of_dropped_keys(const CLI::Option& flag, const std::vector<std::string>& in_file) {
  const auto key_of = [](const std::string& pair) { return pair.substr(0, pair.find('=')); };
  std::vector<std::string> dropped;
  for (const std::string& pair : in_file) {
    if (std::ranges::count(flag.results(), key_of(pair), key_of) == 0)
      dropped.push_back(key_of(pair));
  }
  if (dropped.empty()) return;
  print_warning(flag.get_name() + " replaces the file's whole list, so these are not used: " +
                list_names(std::move(dropped)));
}

/// Sets the options that no flag has set, and returns the parameters.
Result<FreeTable> read_sweep_file(Session& session, CLI::App& app, SweepArguments& arguments,
                                  WaitOptions& waiting) {
  waiting = {};  // Those from flags are in effect already.
  UnusedSettings unused;
  auto parameters =
      read_settings_file(app, arguments.file, "parameters", {"inputs", "verify"}, &unused);
  for (const std::string name : {"env", "label", "tag"}) {
    warn_of_dropped_keys(*app.get_option("--" + name), unused.overridden[name]);
  }
  // A heading whose lines are all commented out must not displace another input.
  Submission& pattern = arguments.pattern;
  const bool has_input =
      !pattern.input.empty() || !pattern.inputs.empty() || !arguments.folder.empty();
  if (!has_input && unused.empty_tables.contains("inputs")) pattern.inputs = "{}";
  if (parameters) apply_wait_options(session, waiting);
  return parameters;
}

Result<Exit> run(Session& session, CLI::App& app, SweepArguments& arguments, WaitOptions& waiting) {
  const bool is_module = is_module_file(arguments.file);
  SweepPaths paths(app, is_module ? std::string() : arguments.file);
  Result<FreeTable> parameters;
  if (!is_module) {
    parameters = read_sweep_file(session, app, arguments, waiting);
  } else if (arguments.pattern.module.empty()) {
    arguments.pattern.module = arguments.file;
  } else {
    return usage_error(arguments.file + " is a program, so --program cannot name another");
  }
  if (!parameters) return usage_error(parameters.error().message);
  if (arguments.pattern.module.empty()) return usage_error(arguments.file + ": program is missing");
  if (!arguments.packages.empty() && !starts_python_program(arguments.pattern.argv)) {
    return usage_error("package: argv must begin with a script, -c CODE or -m MODULE");
  }
  VCP_TRY(check_length(arguments.pattern, "`checkpoints = true` in the file, or --checkpoints"));
  if (arguments.target.repair) {
    if (arguments.no_wait) return usage_error(kRepairNeedsWaiting);
    VCP_TRY(check_support_for_repair(session, "submitted"));
  }
  if (!arguments.keep_files.empty() && !arguments.target.folder.empty()) {
    return usage_error("--keep-files names the folder for the results, so leave out --out");
  }
  find_paths(arguments, paths);
  VCP_TRY_ASSIGN(const auto all,
                 combine(arguments, std::move(*parameters), app.count("--count") > 0));
  VCP_TRY_ASSIGN(const auto count, all.count());
  if (const Result<> used = check_parameter_use(app, arguments.pattern, all.at(0)); !used) {
    return usage_error(arguments.file + ": " + used.error().message);
  }
  return submit_and_collect(session, arguments, paths, all, count);
}

}  // namespace

void add_set_submit(const Group& sets) {
  auto arguments = std::make_shared<SweepArguments>();
  CLI::App* verb = sets.add(
      {"submit", "Run a program with many parameters, described by a TOML file", kWaits,
       "sweep.toml --csv results.csv"},
      arguments,
      [&commands = sets.commands, own = sets.commands.size()](Session& s, SweepArguments& given) {
        return run(s, *commands[own].app, given, *commands[own].wait_options);
      });
  // CLI11 2.4 refuses a positional argument that has the name of an option, such as --file.
  add_path(*verb, "sweep", arguments->file,
           "TOML file with any of these options, such as argv = [\"{rate}\"], and then "
           "[parameters] with a list for each placeholder, such as rate = [1, 2]; or just the "
           "program as a binary WebAssembly file")
      ->required();
  begin_options(*verb, "Program and input");
  add_path(*verb, "--program", arguments->pattern.module,
           "WebAssembly file, binary or text, or a module's name or id");
  add_repeated(*verb, "--argv", arguments->pattern.argv,
               "one argument for the program; can be repeated")
      ->option_text("ARG")
      ->check(check_utf8);
  begin_options(*verb, "Sweep");
  add_path(*verb, "--parameters-file", arguments->table,
           "CSV file with a column for each parameter");
  verb->add_option("--encoding", arguments->encoding, kEncodingHelp)->type_name("NAME");
  verb->add_option("--input-folder", arguments->folder,
                   "run the program on each file in this folder")
      ->type_name("FOLDER");
  add_count(*verb, "--count", arguments->count,
            "run each combination of parameters this many times")
      ->check(CLI::Range(1, 1'000'000));
  verb->add_option("--on-failure", arguments->on_failure,
                   "what to do with the other tasks when one fails")
      ->option_text("ACTION")
      ->type_name("{continue,cancel}");
  verb->add_flag("--copies", arguments->copies,
                 "copy a task to idle nodes if it takes much longer than the others");
  begin_options(*verb, "Files");
  declare_files(*verb, arguments->pattern.files);
  declare_packages(*verb, arguments->packages);
  begin_options(*verb, "Results");
  declare(*verb, arguments->target);
  declare_keep_files(*verb, arguments->keep_files);
  declare_exit_codes(*verb, arguments->target);
  verb->add_flag("--no-wait", arguments->no_wait, "print the set's id and exit");
  declare_options(*verb, arguments->pattern);
}

}  // namespace vcp::cli
