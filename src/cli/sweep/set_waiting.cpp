// SPDX-License-Identifier: Apache-2.0
#include "set_waiting.hpp"

#include <unistd.h>

#include <chrono>
#include <cmath>
#include <iostream>
#include <utility>

#include "json/exact.hpp"
#include "output/progress.hpp"
#include "set_results.hpp"
#include "signal_callback.hpp"
#include "submit/task_log.hpp"
#include "submit/waiting.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

using std::chrono::seconds;

/// How long each long poll waits for a set to end.
constexpr seconds kSetWait{10};

/// The maximum number of failed tasks to list.
constexpr std::size_t kMaxListedFailures = 10;

double number_at(const json::Value& set, std::string_view name) {
  const auto value = set.find(name);
  return value ? value->as_double().value_or(0) : 0;
}

/// Returns an estimate such as "about 3 min left", or "" if there is none.
std::string time_left(const json::Value& set) {
  const auto value = set.find("seconds_left");
  const auto left = value ? value->as_double() : std::nullopt;
  if (!left) return {};
  if (*left < 90) return "about " + std::to_string(std::lround(*left)) + " s left";
  if (*left < 90 * 60) return "about " + std::to_string(std::lround(*left / 60)) + " min left";
  return "about " + std::to_string(std::lround(*left / 3600)) + " h left";
}

/// Describes a set's progress. Without a terminal every change adds a line, so it uses 10 % steps.
std::string state_of_set(const json::Value& set, double done, bool interactive) {
  if (!interactive) return std::to_string(std::lround(std::floor(done * 10) * 10)) + " % done";
  std::string text = text_at(set, "completed") + " of " + text_at(set, "tasks") + " tasks";
  if (number_at(set, "failed") > 0) text += ", " + text_at(set, "failed") + " failed";
  if (const std::string left = time_left(set); !left.empty()) text += ", " + left;
  return text;
}

/// Asks why no node can run the set's first pending task. Returns "" if one can, or on an error.
std::string ask_for_obstacle(Session& session, const std::string& set) {
  const auto listed =
      session.get("/sets/" + client::percent_encode(set) + "/tasks?status=pending&limit=1");
  if (!listed) return {};
  json::Document list_document;
  const auto page = read(list_document, *listed);
  if (!page) return {};
  const auto items = page->find("items");
  if (!items || items->size() == 0) return {};
  const std::string task = text_at((*items->begin()).value, "task_id");
  const auto response = session.get("/tasks/" + client::percent_encode(task) + "/explain");
  if (!response) return {};
  json::Document document;
  const auto explanation = read(document, *response);
  if (!explanation || text_at(*explanation, "waiting_for") != "eligible_nodes") return {};
  return reason_of(*explanation);
}

/// Fetches the last line of a task's log. Returns "" if there is none, or on an error.
std::string fetch_last_line(Session& session, const std::string& task) {
  const auto response = session.get("/tasks/" + task);
  if (!response) return {};
  json::Document document;
  const auto object = read(document, *response);
  return object ? last_log_line(*object) : std::string();
}

/// Prints the first failed tasks and a summary of the set to standard error.
Result<> print_failures(Session& session, const std::string& id, const json::Value& set) {
  std::size_t named = 0;
  const auto name = [&](const json::Value& task) -> Result<> {
    if (++named > kMaxListedFailures) return fail(Code::conflict, "");  // Stops the iteration.
    const std::string parameters = parameters_of(task);
    std::cerr << "vcp: task " << text_at(task, "set_index");
    if (!parameters.empty()) std::cerr << " (" << terminal::strip_controls(parameters) << ')';
    std::cerr << " failed: " << text_at(task, "failure.reason") << ": "
              << terminal::strip_controls(text_at(task, "failure.detail"));
    const std::string words = fetch_last_line(session, text_at(task, "task_id"));
    if (!words.empty()) std::cerr << ": " << terminal::strip_controls(words);
    std::cerr << '\n';
    return {};
  };
  if (const Result<> printed = for_each_task(session, id, "failed", name);
      !printed && named <= kMaxListedFailures) {
    return printed;
  }
  std::cerr << "vcp: set " << id << ' ' << text_at(set, "status") << ": "
            << text_at(set, "completed") << " of " << text_at(set, "tasks") << " tasks completed, "
            << text_at(set, "failed") << " failed, " << text_at(set, "cancelled")
            << " cancelled; `vcp sets retry " << id << "` runs the others again\n";
  return {};
}

}  // namespace

Result<Exit> wait_for_set(Session& session, const std::string& id) {
  const std::string detach_hint = "vcp: set " + id + " continues; see `vcp sets show " + id +
                                  "`, or cancel it with `vcp sets cancel " + id + "`";
  std::string response;
  {
    const SignalCallback on_signal([text = "\n" + detach_hint + "\n"] {
      (void)!::write(STDERR_FILENO, text.data(), text.size());
    });
    Progress progress;
    const seconds wait = progress.visible() ? kInteractiveWait : kSetWait;
    wait_when_unreachable(session, "set " + id + " continues, and vcp keeps waiting for it");
    double done_before = 0;
    while (true) {
      auto got = session.get(
          "/sets/" + client::percent_encode(id) + "?wait=" + std::to_string(wait.count()),
          wait + kWaitMargin);
      if (!got) return fail(got.error().code, got.error().message + "\n" + detach_hint);
      response = *std::move(got);
      json::Document document;
      VCP_TRY_ASSIGN(const auto set, read(document, response));
      const std::string status = text_at(set, "status");
      if (status != "running") break;
      const double all = std::max(number_at(set, "tasks"), 1.0);
      const double done =
          (number_at(set, "completed") + number_at(set, "failed") + number_at(set, "cancelled")) /
          all;
      const bool is_stuck = std::exchange(done_before, done) == done;
      const std::string obstacle = is_stuck ? ask_for_obstacle(session, id) : "";
      progress.show(
          status, done,
          state_of_set(set, done, progress.visible()) + (obstacle.empty() ? "" : "; " + obstacle));
    }
  }
  json::Document document;
  VCP_TRY_ASSIGN(const auto set, read(document, response));
  if (text_at(set, "status") == "completed") return Exit::success;
  VCP_TRY(print_failures(session, id, set));
  return Exit::failure;
}

}  // namespace vcp::cli
