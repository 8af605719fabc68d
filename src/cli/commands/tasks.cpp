// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <vector>

#include "api/responses.hpp"
#include "base/json/exact.hpp"
#include "base/json/text.hpp"
#include "base/output/warning.hpp"
#include "base/signal_callback.hpp"
#include "command.hpp"
#include "tasks/bulk_cancel.hpp"
#include "tasks/delivery.hpp"
#include "tasks/results/partial_output.hpp"
#include "tasks/results/result_files.hpp"
#include "tasks/run_ids.hpp"
#include "tasks/run_segments.hpp"
#include "tasks/task_log.hpp"
#include "tasks/waiting.hpp"
#include "timeline.hpp"
#include "vcp/base/text/plural.hpp"
#include "vcp/base/text/shell_word.hpp"
#include "vcp/base/try.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

struct TaskArguments : CommonArguments {
  std::vector<std::string> statuses;
  std::string updated_after;
  std::string waiting_for;
  std::string node;
  std::string name;
  std::vector<std::string> tags;
  std::string file;
  std::uint32_t attempt = 0;
  bool follow = false;
  bool partial = false;
  bool suspect = false;
};

constexpr auto kTaskColumns = std::to_array<Column>({
    {"TASK", "/task_id"},
    {"STATUS", "/status"},
    {"MODULE", "/module_id", as_short_hash},
    {"OWNER", "/owner"},
    {"AGE", "/created_at", as_age},
    {"TRIES", "/attempts"},
    {"FAILURE", "/failure/reason"},
    {"NAME", "/name"},
});

/// Formats a task's program with its arguments: "fit.wasm --rate 0.1" or "add.wat add[1,2]".
std::string as_call(const Json& task) {
  constexpr std::size_t kMaxCallWidth = 100;
  std::string call = cell(task, "/program");
  if (call.empty()) call = cell(task, "/module_id", as_short_hash);
  const std::string function = cell(task, "/function") + cell(task, "/args");
  if (!function.empty()) call += ' ' + function;
  if (const auto argv = task.find("argv"); argv != task.end()) {
    for (const Json& argument : *argv) call += ' ' + shell_word(as_text(argument));
  }
  return terminal::cut(call, kMaxCallWidth);
}

/// Shortens an id to its time and counter, which no other task shares.
std::string as_short_id(const Json& id) {
  constexpr std::size_t kUniqueCharacters = 18;
  return as_text(id).substr(0, kUniqueCharacters);
}

/// Prints a list of tasks. Scripts select columns by position, so only a terminal, where the
/// program would otherwise be cut off, gets short ids and no hashes.
Result<Exit> print_tasks(Session& session, const std::string& target,
                         const TaskArguments& arguments) {
  std::vector<Column> columns(kTaskColumns.begin(), kTaskColumns.end());
  columns.push_back(arguments.suspect ? Column{"RETRY", "/retry_id"}
                                      : Column{"PROGRAM", "", as_call});
  if (terminal::terminal_width() > 0) {
    columns.front().format = as_short_id;
    std::erase_if(columns, [](const Column& column) { return column.heading == "MODULE"; });
  }
  return print_list(session, target, arguments.list, columns);
}

constexpr auto kFileColumns = std::to_array<Column>({{"FILE", "/path"}, {"BYTES", "/size"}});

/// Returns the route that lists the tasks which the filters select.
std::string filtered_tasks(const TaskArguments& arguments) {
  std::vector<std::pair<std::string, std::string>> filters{
      {"status", CLI::detail::join(arguments.statuses)},
      {"updated_after", arguments.updated_after},
      {"waiting_for", arguments.waiting_for},
      {"node_id", arguments.node},
      {"name", arguments.name}};
  for (const std::string& tag : arguments.tags) filters.emplace_back("tag", tag);
  if (arguments.suspect) filters.emplace_back("suspect", "true");
  return "/tasks" + query_of(filters);
}

Result<Exit> list_tasks(Session& session, const TaskArguments& arguments) {
  return print_tasks(session, filtered_tasks(arguments), arguments);
}

/// Returns a message if an option would be ignored, which would cancel more than was intended.
std::string find_ignored_filter(const CLI::App& verb) {
  if (verb.get_parent()->count("--limit") > 0) return "--limit is an option of list, not of cancel";
  for (const CLI::Option* option : verb.get_parent()->get_options()) {
    if (option->count() > 0) return option->get_name() + " must come after cancel";
  }
  for (const CLI::Option* option : verb.get_options()) {
    if (std::ranges::count(option->results(), "") > 0) return option->get_name() + " is empty";
  }
  return {};
}

Result<Exit> cancel_tasks(Session& session, const CLI::App& verb, TaskArguments& arguments) {
  const bool selects = !arguments.tags.empty() || !arguments.name.empty();
  if (!arguments.id.empty()) {
    if (selects) print_warning("filters are ignored, because a task is named");
    return print_object(cancel_task_or_run(session, arguments.id), arguments.json);
  }
  if (const std::string problem = find_ignored_filter(verb); !problem.empty())
    return usage_error(problem);
  if (!selects) return usage_error("an id is required, or --tag or --name");
  if (arguments.statuses.empty()) arguments.statuses = {"pending", "running", "verifying"};
  VCP_TRY_ASSIGN(const auto ids, cancel_listed_tasks(session, filtered_tasks(arguments)));
  if (arguments.json) return print(to_text(Json{{"cancelled", ids}}) + "\n");
  return print("Cancelled " + counted(ids.size(), "task") + ".\n");
}

Result<Exit> show_task(Session& session, const TaskArguments& arguments) {
  Result<Exit> shown = show_resource(session, arguments);
  if (!shown || arguments.json) return shown;
  VCP_TRY(print("\n"));
  Result<Exit> timeline = print_timeline(session, arguments);
  // Servers up to release 0.3.0 have no timelines.
  if (!timeline && timeline.error().code == Code::not_found) return shown;
  return timeline;
}

Result<Exit> explain(Session& session, const TaskArguments& arguments) {
  auto response = session.get(arguments.path() + "/explain");
  if (!response || arguments.json) return print_object(response, arguments.json);
  json::Document document;
  VCP_TRY_ASSIGN(auto object, read(document, *response));
  std::string text = describe(object, "constraints").render();
  VCP_TRY_ASSIGN(const auto explanation, parse_response<TaskExplanation>(*response));
  if (explanation.constraints) {
    terminal::Table table({"CONSTRAINT", "NODES REMOVED"});
    for (const auto& [constraint, nodes_removed] : *explanation.constraints) {
      table.add({constraint, std::to_string(nodes_removed)});
    }
    text += "\n" + table.render();
  }
  return print(text);
}

Result<Exit> wait_and_deliver(Session& session, const TaskArguments& arguments) {
  VCP_TRY_ASSIGN(auto task, session.get(arguments.path()));
  return deliver(session, std::move(task), arguments.json, arguments.file);
}

Result<Exit> save_task_output(Session& session, const TaskArguments& arguments) {
  const BrokenPipeHold until_warned;
  Result<Exit> saved = save(session, arguments.path() + "/output", arguments.file);
  if (saved || saved.error().code == Code::io) print_task_notes(session, arguments.id);
  return saved;
}

/// Downloads a task's files into a folder, or only lists them if no folder is given.
Result<Exit> files(Session& session, const TaskArguments& arguments) {
  if (arguments.file.empty()) {
    return print_list(session, arguments.path() + "/files", arguments.list, kFileColumns);
  }
  VCP_TRY_ASSIGN(const auto task, fetch<TaskInfo>(session, arguments.path()));
  ResultFolder folder(arguments.file);
  const Result<> fetched = fetch_files(session, task, folder);
  if (fetched && may_have_lost_files(session, task)) warn_of_no_kept_files();
  // Keep earlier results, so that the files of several tasks can be collected in one folder.
  return to_exit(fetched ? folder.finish(EarlierResults::keep) : fetched);
}

Result<Exit> files_with_notes(Session& session, const TaskArguments& arguments) {
  TaskArguments resolved = arguments;
  VCP_TRY_ASSIGN(resolved.id, find_task_with_files(session, arguments.id));
  Result<Exit> exit = files(session, resolved);
  if (exit) print_task_notes(session, resolved.id);
  return exit;
}

Result<Exit> whole_or_partial_output(Session& session, const TaskArguments& arguments) {
  const auto whole = [&] { return save_task_output(session, arguments); };
  if (!arguments.partial) return with_partial_hint(session, arguments.id, "output", whole());
  const auto partial = [&](const PartialOutput& state) {
    return save(session, partial_target(arguments.id, state, "output"), arguments.file);
  };
  return deliver_partial(session, arguments.id, partial, whole);
}

Result<Exit> list_partial_files(const PartialOutput& state, const ListArguments& list) {
  std::vector<std::string> items;
  for (const PartialFile& file : state.files) {
    items.push_back(to_text(Json{{"path", file.path}, {"size", file.size}}));
  }
  return print_items(std::move(items), list, kFileColumns);
}

Result<Exit> whole_or_partial_files(Session& session, const TaskArguments& arguments) {
  const auto whole = [&] { return files_with_notes(session, arguments); };
  if (!arguments.partial) return with_partial_hint(session, arguments.id, "files", whole());
  const auto partial = [&](const PartialOutput& state) -> Result<Exit> {
    warn_of_omitted_files(state.files_omitted);
    if (arguments.file.empty()) return list_partial_files(state, arguments.list);
    ResultFolder folder(arguments.file);
    VCP_TRY(fetch_partial_files(session, arguments.id, state, folder));
    return to_exit(folder.finish(EarlierResults::keep));
  };
  return deliver_partial(session, arguments.id, partial, whole);
}

void declare_partial(CLI::App& verb, TaskArguments& arguments) {
  verb.add_flag("--partial", arguments.partial,
                "if a task with checkpoints has no result, read its last verified state");
}

Result<Exit> show_task_log(Session& session, const TaskArguments& arguments) {
  if (arguments.attempt > 0) return print_attempt_log(session, arguments.id, arguments.attempt);
  return print_log(session, arguments.id, arguments.follow);
}

Result<Exit> list_dead_tasks(Session& session, const TaskArguments& arguments) {
  return print_tasks(session, "/tasks/dead", arguments);
}

void declare_task_filters(CLI::App& verb, TaskArguments& arguments) {
  add_repeated(verb, "--status", arguments.statuses,
               "only tasks in these states, separated by commas")
      ->delimiter(',')
      ->check(
          CLI::IsMember({"pending", "running", "verifying", "completed", "failed", "cancelled"}));
  verb.add_option("--waiting-for", arguments.waiting_for,
                  "only pending tasks with this reason, as vcp top names it")
      ->option_text("REASON");
  verb.add_option("--updated-after", arguments.updated_after,
                  "only tasks that changed after this time, such as 2030-01-01T00:00:00Z")
      ->option_text("TIME");
  verb.add_option("--node", arguments.node,
                  "only tasks that this node is running or has returned a result for");
  verb.add_option("--name", arguments.name, "only tasks with this name");
  add_repeated(verb, "--tag", arguments.tags, "only tasks with this tag, as K=V; can be repeated")
      ->option_text("K=V");
  verb.add_flag("--suspect", arguments.suspect,
                "only tasks whose results rest on a node that was caught later");
}

}  // namespace

void add_tasks(const Group& root) {
  const Group tasks =
      root.add_group("tasks", "List, show, cancel, retry and delete tasks", {"TASK", "the task"});
  auto arguments = std::make_shared<TaskArguments>();
  tasks.add({"show", "Show a task and its attempts", kId | kJson}, arguments, show_task);
  tasks.add({"timeline", "Show each attempt of a task, with its log", kId | kJson}, arguments,
            print_timeline);
  CLI::App* verb =
      tasks.add({"cancel", "Cancel a task, or all tasks with a tag or a name", kId | kJson},
                arguments, [&parent = tasks.app](Session& s, TaskArguments& given) {
                  return cancel_tasks(s, *parent.get_subcommand("cancel"), given);
                });
  verb->get_option("id")->required(false);
  begin_options(*verb, "Filters");
  declare_task_filters(*verb, *arguments);

  add_tasks_retry(tasks);
  add_check(tasks, /*is_set=*/false);
  tasks.add({"explain", "Show what a task is waiting for", kId | kJson}, arguments, explain);

  verb = tasks.add({"wait", "Wait until a task has ended, and write its output",
                    kId | kJson | kWaits, "--out results"},
                   arguments, wait_and_deliver);
  verb->add_option("--out", arguments->file, "folder for the files that the task writes under /out")
      ->type_name("FOLDER");

  verb = tasks.add({"log", "Print what a task wrote to standard error", kId | kWaits, "--follow"},
                   arguments, show_task_log);
  verb->add_flag("-f,--follow", arguments->follow, "keep printing until the task has ended");
  add_count(*verb, "--attempt", arguments->attempt, "print the log of this attempt, from 1")
      ->check(CLI::Range(1, 1'000'000))
      ->excludes("--follow");

  verb = tasks.add({"output", "Write a task's output", kId, "-o result.json"}, arguments,
                   whole_or_partial_output);
  add_path(*verb, "-o,--file", arguments->file, "write to this file instead of standard output");
  declare_partial(*verb, *arguments);

  verb = tasks.add(
      {"files", "List or download the files that a task wrote", kId | kList, "--out results"},
      arguments, whole_or_partial_files);
  verb->add_option("-o,--out", arguments->file, "download the files to this folder")
      ->type_name("FOLDER");
  declare_partial(*verb, *arguments);

  add_tasks_link(tasks);
  add_tasks_rm(tasks);
  tasks.add({"dead", "List tasks that failed and will not be retried", kList}, arguments,
            list_dead_tasks);
  tasks.add_list("List tasks, newest first", arguments, list_tasks, declare_task_filters);
}

}  // namespace vcp::cli
