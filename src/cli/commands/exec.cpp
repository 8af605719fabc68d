// SPDX-License-Identifier: Apache-2.0
#include <cstdlib>

#include "command.hpp"
#include "exec/call.hpp"
#include "exec/install.hpp"
#include "exec/piped_arguments.hpp"
#include "tasks/advice.hpp"
#include "tasks/scripts/packages.hpp"
#include "tasks/task_files.hpp"
#include "vcp/base/text/shell_word.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/task_spec.hpp"

namespace vcp::cli {
namespace {

struct ExecArguments {
  exec::Call call;
  std::optional<std::string> install;
  bool dry_run = false;
  const CLI::App* parser = nullptr;
};

/// Returns the given flags that a later call needs too, as shell words with a space before each.
std::string repeatable_flags(const CLI::App& parser) {
  std::string words;
  for (const CLI::Option* option : parser.get_options()) {
    if (option->get_positional() || option->check_lname("install") || option->check_lname("accept"))
      continue;
    for (const std::string& value : option->results()) {
      words += ' ' + option->get_name();
      if (option->get_items_expected_max() > 0) {
        words += ' ' + shell_word(value);
      } else if (value != "true") {
        words += '=' + shell_word(value);
      }
    }
  }
  return words;
}

/// Gives each `--env NAME` its local value, and adds the workflow's tag.
void take_local_variables(Submission& task) {
  std::vector<std::string> pairs;
  for (const std::string& given : task.env) {
    if (given.contains('=')) {
      pairs.push_back(given);
    } else if (const char* const value = std::getenv(given.c_str())) {
      pairs.push_back(given + '=' + value);
    }
  }
  task.env = std::move(pairs);
  if (const char* const value = std::getenv("VCP_TAG"); value != nullptr && *value != '\0') {
    const std::string tag =
        std::string(std::string_view(value).contains('=') ? "" : "workflow=") + value;
    const std::string key = tag.substr(0, tag.find('=') + 1);
    std::erase_if(task.tags, [&key](const std::string& each) { return each.starts_with(key); });
    task.tags.push_back(tag);
  }
}

Result<Exit> list_files_to_send(exec::Call& call) {
  VCP_TRY(exec::take_piped_arguments(call));
  VCP_TRY_ASSIGN(const auto snapshot, exec::take_snapshot(call.task.argv, call.paths));
  for (const auto& [path, entry] : snapshot.entries) {
    const std::string shown = plain_text(snapshot.rules.shown(entry.source));
    if (entry.is_sent && entry.stamp.is_file()) std::cout << shown << '\n';
    if (!entry.is_sent && !entry.obstacle.empty())
      std::cerr << "vcp: " << shown << " would not be sent: " << entry.obstacle << '\n';
  }
  if (!call.task.input.empty()) std::cout << plain_text(call.task.input) << '\n';
  return Exit::success;
}

Result<Exit> execute_tool(ExecArguments& arguments, const ConnectionSettings& settings) {
  exec::Call& call = arguments.call;
  take_local_variables(call.task);
  if (const auto good = check(call.task); !good) return usage_error(good.error().message);
  if (call.task.segments)
    return usage_error("--segments: for a long run of a tool, use --checkpoints");
  if (call.task.nodes != 1)
    return usage_error("--nodes: tasks on several nodes keep no files; use vcp submit");
  VCP_TRY(check_length(call.task));
  const std::string flags = repeatable_flags(*arguments.parser);
  if (arguments.install) {
    std::vector<std::string> modules = call.task.argv;
    modules.push_back(call.task.module);
    for (const std::string& module : modules) {
      if (module.starts_with('-')) return usage_error(module + ": flags go before the modules");
    }
    return to_exit(exec::install_tools(*arguments.install, modules, settings, flags));
  }
  if (arguments.dry_run) return list_files_to_send(call);
  call.shell_words = repeatable_flags(*arguments.parser->get_parent()) + flags + ' ' +
                     shell_word(call.task.module) + " --";
  for (const std::string& argument : call.task.argv) call.shell_words += ' ' + shell_word(argument);
  VCP_TRY_ASSIGN(const auto connection, find_connection(settings));
  return exec::run_call(connection, call);
}

/// Declares the options of `vcp submit`, with the defaults of this command.
void declare_tool_options(CLI::App& verb, exec::Call& call) {
  call.task.default_time_sec = model::kMaxPlainSeconds;
  declare_options(verb, call.task);
  const auto describe_as = [&verb](const char* name, const char* help) {
    verb.get_option(name)->description(help);
  };
  describe_as("--env",
              "a variable for the program, as K=V, or K for its value here; can be repeated");
  describe_as("--verify",
              "how the result is verified (default: refereed, or recheck with one node)");
  describe_as("--success-codes", "has no effect, because every exit code gets a receipt");
  describe_as("--running-clock", "has no effect, because the clock always runs");
  describe_as("--seed",
              "seed for the program's random numbers (default: random, or 0 with --reuse)");
  describe_as("--memory-mb",
              "memory limit in MiB (default: 256, and more if the program runs out of it)");
  describe_as("--out-mb", "MiB for the files and output that are delivered (default: up to 1024)");
  describe_as("--scratch-mb", "MiB that the program may write to files (default: up to 1024)");
  describe_as("--tag", "a tag to find the task by, as K=V; can be repeated, and VCP_TAG adds one");
  for (const char* name : {"--segments", "--keep-state", "--nodes"})
    describe_as(name, "only for vcp submit");
  begin_options(verb, "Files");
  declare_files(verb, call.paths.files);
  add_repeated(
      verb, "--reads", call.paths.reads,
      "also send named files that are in this folder, or are links into it; can be repeated")
      ->type_name("FOLDER");
  add_repeated(verb, "--writes", call.paths.writes,
               "let the result write this file, folder or pattern too; can be repeated. Replaced "
               "files are kept for a week in ~/.local/state/ambient-vcp/replaced")
      ->type_name("FILE")
      ->option_text("PATTERN");
  declare_packages(verb, call.packages);
}

}  // namespace

void add_exec(const Group& root, const ConnectionSettings& settings) {
  auto arguments = std::make_shared<ExecArguments>();
  // The command connects and reports its errors by itself, because 1 may be the program's answer.
  const auto run = [&settings](ExecArguments& given) -> Result<Exit> {
    const Result<Exit> exit = execute_tool(given, settings);
    if (exit) return *exit;
    const std::string& message = exit.error().message;
    std::cerr << "vcp: " + plain_text(message).append(advice_on_refusal(message)) + '\n';
    return exec::kNotDelivered;
  };
  CLI::App& verb =
      *root.add({"exec", "Run a tool on the mesh as if it were local; exits with 125 if that fails",
                 kPlain, "svm-train.wasm -c 4 data/a.txt models/a.model"},
                arguments, run);
  arguments->parser = verb.positionals_at_end();
  exec::Call& call = arguments->call;
  auto* install = add_text(verb, "--install", arguments->install,
                           "write a script into this folder that runs the module with these flags "
                           "and this server; further arguments are further modules")
                      ->type_name("FOLDER");
  auto* dry_run =
      verb.add_flag("--dry-run", arguments->dry_run, "list the files that would be sent")
          ->excludes(install);
  verb.add_option("--accept", call.accept, "deliver this task's result instead of running again")
      ->option_text("TASK")
      ->excludes(install)
      ->excludes(dry_run);
  declare_wait_options(verb, call.waiting);
  begin_options(verb, "Program and input");
  add_path(verb, "module", call.task.module, "WebAssembly file, or a module's name or id")
      ->required();
  add_repeated(verb, "--argv,ARGS", call.task.argv,
               "the program's arguments: all that follows the module")
      ->option_text("ARG")
      ->check(check_utf8);
  declare_tool_options(verb, call);
}

}  // namespace vcp::cli
