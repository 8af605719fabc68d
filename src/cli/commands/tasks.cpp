// SPDX-License-Identifier: Apache-2.0
#include <array>
#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <vector>

#include "api/print.hpp"
#include "api/responses.hpp"
#include "base/json/exact.hpp"
#include "base/options.hpp"
#include "base/output/warning.hpp"
#include "command.hpp"
#include "tasks/delivery.hpp"
#include "tasks/results/result_files.hpp"
#include "tasks/run_segments.hpp"
#include "tasks/task_log.hpp"
#include "tasks/waiting.hpp"
#include "timeline.hpp"
#include "vcp/base/text/shell_word.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

struct TaskArguments {
  std::string id;
  std::vector<std::string> statuses;
  std::string updated_after;
  std::string node;
  std::string name;
  std::vector<std::string> tags;
  std::string file;
  ListArguments list;
  std::uint32_t attempt = 0;
  bool json = false;
  bool follow = false;
  bool suspect = false;
};

std::string path_of(const TaskArguments& arguments) {
  return "/tasks/" + client::percent_encode(arguments.id);
}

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

Result<Exit> list(Session& session, const TaskArguments& arguments) {
  std::string target = "/tasks";
  const auto filter = [&target](std::string_view name, const std::string& value) {
    if (value.empty()) return;
    target.append(target.contains('?') ? "&" : "?").append(name);
    target += "=" + client::percent_encode(value);
  };
  std::string statuses;
  for (const std::string& status : arguments.statuses) {
    statuses.append(statuses.empty() ? "" : ",").append(status);
  }
  filter("status", statuses);
  filter("updated_after", arguments.updated_after);
  filter("node_id", arguments.node);
  filter("name", arguments.name);
  for (const std::string& tag : arguments.tags) filter("tag", tag);
  if (arguments.suspect) filter("suspect", "true");
  return print_tasks(session, target, arguments);
}

Result<Exit> show_task(Session& session, const TaskArguments& arguments) {
  Result<Exit> shown = print_object(session.get(path_of(arguments)), arguments.json);
  if (!shown || arguments.json) return shown;
  VCP_TRY(print("\n"));
  Result<Exit> timeline = print_timeline(session, arguments.id, /*as_json=*/false);
  // Servers up to release 0.3.0 have no timelines.
  if (!timeline && timeline.error().code == Code::not_found) return shown;
  return timeline;
}

Result<Exit> explain(Session& session, const TaskArguments& arguments) {
  auto response = session.get(path_of(arguments) + "/explain");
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

Result<Exit> wait(Session& session, const TaskArguments& arguments) {
  VCP_TRY_ASSIGN(auto task, session.get(path_of(arguments)));
  return deliver(session, std::move(task), arguments.json, arguments.file);
}

Result<Exit> save_task_output(Session& session, const TaskArguments& arguments) {
  Result<Exit> saved = save(session, path_of(arguments) + "/output", arguments.file);
  if (saved) print_task_notes(session, arguments.id);
  return saved;
}

/// Downloads a task's files into a folder, or only lists them if no folder is given.
Result<Exit> files(Session& session, const TaskArguments& arguments) {
  if (arguments.file.empty()) {
    return print_list(session, path_of(arguments) + "/files", arguments.list, kFileColumns);
  }
  VCP_TRY_ASSIGN(const auto task, fetch<TaskInfo>(session, path_of(arguments)));
  ResultFolder folder(arguments.file);
  const Result<> fetched = fetch_files(session, task, folder);
  if (fetched && may_have_lost_files(session, task)) print_warning(kNoFilesKept);
  // Keep earlier results, so that the files of several tasks can be collected in one folder.
  return to_exit(fetched ? folder.finish(EarlierResults::keep) : fetched);
}

}  // namespace

void add_tasks(CLI::App& app, Commands& commands) {
  CLI::App* tasks = app.add_subcommand("tasks", "List, show, cancel, retry and delete tasks");
  auto arguments = std::make_shared<TaskArguments>();
  auto add_verb = [tasks, arguments](const char* name, const char* help) {
    CLI::App* verb = tasks->add_subcommand(name, help);
    verb->add_option("id", arguments->id, "the task")->type_name("TASK")->required();
    return verb;
  };
  auto add_json_verb = [add_verb, arguments](const char* name, const char* help) {
    CLI::App* verb = add_verb(name, help);
    verb->add_flag("--json", arguments->json, "print JSON");
    return verb;
  };

  commands.push_back({add_json_verb("show", "Show a task and its attempts"),
                      [arguments](Session& s) { return show_task(s, *arguments); }});
  commands.push_back(
      {add_json_verb("timeline", "Show each attempt of a task, with its log"),
       [arguments](Session& s) { return print_timeline(s, arguments->id, arguments->json); }});
  commands.push_back({add_json_verb("cancel", "Cancel a task"), [arguments](Session& s) {
                        auto response = s.post(path_of(*arguments) + "/cancel", {}, {});
                        return print_object(response, arguments->json);
                      }});
  add_tasks_retry(*tasks, commands);
  commands.push_back({add_json_verb("explain", "Show what a task is waiting for"),
                      [arguments](Session& s) { return explain(s, *arguments); }});

  CLI::App* wait_app = add_json_verb("wait", "Wait until a task has ended, and write its output");
  wait_app
      ->add_option("--out", arguments->file, "folder for the files that the task writes under /out")
      ->type_name("FOLDER");
  commands.push_back({wait_app, [arguments](Session& s) { return wait(s, *arguments); }});

  CLI::App* log_app = add_verb("log", "Print what a task wrote to standard error");
  CLI::Option* const follow =
      log_app->add_flag("-f,--follow", arguments->follow, "keep printing until the task has ended");
  add_count(*log_app, "--attempt", arguments->attempt, "print the log of this attempt, from 1")
      ->check(CLI::Range(1, 1'000'000))
      ->excludes(follow);
  commands.push_back({log_app, [arguments](Session& s) {
                        if (arguments->attempt > 0) {
                          return print_attempt_log(s, arguments->id, arguments->attempt);
                        }
                        return print_log(s, arguments->id, arguments->follow);
                      }});

  CLI::App* output_app = add_verb("output", "Write a task's output");
  output_app
      ->add_option("-o,--file", arguments->file, "write to this file instead of standard output")
      ->type_name("FILE");
  commands.push_back(
      {output_app, [arguments](Session& s) { return save_task_output(s, *arguments); }});

  CLI::App* files_app = add_verb("files", "List or download the files that a task wrote");
  files_app->add_option("-o,--out", arguments->file, "download the files to this folder")
      ->type_name("FOLDER");
  declare_list(*files_app, arguments->list);
  commands.push_back({files_app, [arguments](Session& s) {
                        Result<Exit> exit = files(s, *arguments);
                        if (exit) print_task_notes(s, arguments->id);
                        return exit;
                      }});

  add_tasks_link(*tasks, commands);
  add_tasks_rm(*tasks, commands);

  CLI::App* dead_app =
      tasks->add_subcommand("dead", "List tasks that failed and will not be retried");
  declare_list(*dead_app, arguments->list);
  commands.push_back(
      {dead_app, [arguments](Session& s) { return print_tasks(s, "/tasks/dead", *arguments); }});

  auto declare_filter = [arguments](CLI::App& verb) {
    verb.add_option("--status", arguments->statuses,
                    "only tasks in these states, separated by commas")
        ->delimiter(',')
        ->allow_extra_args(false)
        ->check(
            CLI::IsMember({"pending", "running", "verifying", "completed", "failed", "cancelled"}));
    verb.add_option("--updated-after", arguments->updated_after,
                    "only tasks that changed after this time, such as 2030-01-01T00:00:00Z");
    verb.add_option("--node", arguments->node,
                    "only tasks that this node is running or has returned a result for");
    verb.add_option("--name", arguments->name, "only tasks with this name");
    verb.add_option("--tag", arguments->tags, "only tasks with this tag, as K=V; can be repeated")
        ->allow_extra_args(false);
    verb.add_flag("--suspect", arguments->suspect,
                  "only tasks whose results rest on a node that was caught later");
    declare_list(verb, arguments->list);
  };
  add_list(*tasks, "List tasks, newest first", commands, declare_filter,
           [arguments](Session& s) { return list(s, *arguments); });
}

}  // namespace vcp::cli
