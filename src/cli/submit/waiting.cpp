// SPDX-License-Identifier: Apache-2.0
#include "waiting.hpp"

#include <unistd.h>

#include <chrono>
#include <iostream>
#include <set>

#include "json/exact.hpp"
#include "output/progress.hpp"
#include "signal_callback.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/api.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

using std::chrono::seconds;

/// How long each long poll waits for a task to end.
constexpr seconds kTaskWait{10};

/// Returns the fraction of a task's nodes that have finished, or nullopt unless it has several.
std::optional<double> share_done(const json::Value& task) {
  const auto answers = task.find("answers");
  const auto nodes = task.find("assigned_nodes");
  if (!answers || !nodes || nodes->size() < 2) return std::nullopt;
  std::set<std::string> ranks;
  for (const auto& [name, answer] : *answers) {
    if (text_at(answer, "judgement") != "disputed") ranks.insert(text_at(answer, "rank"));
  }
  return static_cast<double>(ranks.size()) / static_cast<double>(nodes->size());
}

/// Describes a task's stage, such as "running segment 3 of 40, epoch 12".
std::string stage_of(const json::Value& task) {
  std::string stage = text_at(task, "status");
  const auto index = task.find("set_index");
  if (!index || !task.find("segments")) return stage;
  stage += " segment " + std::to_string(index->as_uint64().value_or(0) + 1);
  stage += " of " + text_at(task, "segments");
  const std::string progress = text_at(task, "run_progress");
  return progress.empty() ? stage : stage + ", " + terminal::strip_controls(progress);
}

/// Asks what a task is waiting for. Without a terminal, returns "" for a task that is just running.
std::string ask_for_reason(Session& session, const std::string& id, bool interactive) {
  const auto answer = session.get("/tasks/" + id + "/explain");
  if (!answer) return {};
  json::Document document;
  const auto explanation = read(document, *answer);
  if (!explanation) return {};
  const bool runs =
      text_at(*explanation, "waiting_for") == "result" && !explanation->find("preparing");
  return interactive || !runs ? reason_of(*explanation) : std::string();
}

/// Prints the new complete lines of a log above the progress line.
void show_lines(PrintedLog& printed, std::string_view log) {
  const std::string more = printed.next(log.substr(0, log.rfind('\n') + 1));
  if (more.empty()) return;
  clear_line();
  std::cerr << more << std::flush;
}

/// Returns the hint for a task that continues after vcp stops waiting. For a run, it names the set.
std::string detach_hint_for(const TaskState& task) {
  const std::string kind = task.run.empty() ? "task" : "set";
  const std::string& id = task.run.empty() ? task.id : task.run;
  return "vcp: " + kind + " " + id + " continues; see `vcp " + kind + "s show " + id +
         "`, or cancel it with `vcp " + kind + "s cancel " + id + "`";
}

}  // namespace

Result<TaskState> state_of(const std::string& task) {
  json::Document document;
  VCP_TRY_ASSIGN(auto object, read(document, task));
  return TaskState{.id = text_at(object, "task_id"),
                   .status = text_at(object, "status"),
                   .stage = stage_of(object),
                   .run = object.find("segments") ? text_at(object, "set_id") : std::string(),
                   .done = share_done(object)};
}

std::string reason_of(const json::Value& explanation) {
  std::string reason = text_at(explanation, "explanation");
  if (!reason.empty()) return reason;
  // If the server sends no explanation, build one from `waiting_for`.
  const std::string waits_for = text_at(explanation, "waiting_for");
  if (waits_for.empty() || waits_for == "nothing") return {};
  reason = "waiting for " + waits_for;
  const auto constraints = explanation.find("constraints");
  const std::string nodes = text_at(explanation, "nodes_total");
  if (waits_for != "eligible_nodes" || !constraints) return reason;
  for (const auto& [name, constraint] : *constraints) {
    if (text_at(constraint, "nodes_removed") != nodes) continue;
    return "no node meets " + text_at(constraint, "constraint");
  }
  return reason;
}

namespace {

/// Waits for one task, or one segment of a run.
Result<std::string> wait_for_one(Session& session, std::string task, PrintedLog* printed) {
  auto state = state_of(task);
  VCP_TRY(state);
  if (state->ended()) return task;
  const std::string detach_hint = detach_hint_for(*state);
  const SignalCallback on_signal([text = "\n" + detach_hint + "\n"] {
    (void)!::write(STDERR_FILENO, text.data(), text.size());
  });
  Progress progress;
  progress.show(state->stage, state->done, {});
  wait_when_unreachable(session,
                        "task " + state->id + " continues, and vcp keeps waiting for its result");
  TaskLog log(session, state->id);
  bool follows = printed != nullptr && progress.visible();
  while (true) {
    seconds wait = progress.visible() ? kInteractiveWait : kTaskWait;
    if (follows) {
      const auto followed =
          log.follow(kInteractiveWait, [printed](const std::string& text) -> Result<> {
            show_lines(*printed, text);
            return {};
          });
      if (followed) wait = seconds(0);
      // Older servers cannot stream a log before the task has ended.
      if (!followed) follows = client::is_transient(followed.error().code);
    }
    auto answer = session.get("/tasks/" + state->id + "?wait=" + std::to_string(wait.count()),
                              wait + kWaitMargin);
    if (!answer) return fail(answer.error().code, answer.error().message + "\n" + detach_hint);
    task = *std::move(answer);
    state = state_of(task);
    VCP_TRY(state);
    if (state->ended()) return task;
    progress.show(state->stage, state->done,
                  ask_for_reason(session, state->id, progress.visible()));
  }
}

}  // namespace

Result<std::string> wait_for_end(Session& session, std::string task, PrintedLog* printed) {
  while (true) {
    auto ended = wait_for_one(session, std::move(task), printed);
    VCP_TRY(ended);
    json::Document document;
    VCP_TRY_ASSIGN(const auto object, read(document, *ended));
    const std::string next = text_at(object, "next_segment");
    if (next.empty()) return ended;
    if (printed != nullptr) {
      std::cerr << printed->next(shown_log(object)) << std::flush;
      *printed = PrintedLog(STDERR_FILENO);
    }
    VCP_TRY_ASSIGN(auto begun, session.get("/tasks/" + next));
    task = std::move(begun);
  }
}

}  // namespace vcp::cli
