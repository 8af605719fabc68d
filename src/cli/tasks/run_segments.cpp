// SPDX-License-Identifier: Apache-2.0
#include "run_segments.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <iterator>

#include "base/json/exact.hpp"
#include "doubt.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

constexpr int kNextSegmentExitCode = 75;

/// The maximum number of tasks in a set.
constexpr std::size_t kMaxRunSegments = 1'000'000;

RunSegment as_segment(const TaskInfo& task) {
  return {.task_id = task.task_id, .status = task.status, .wants_next = task_wants_next(task)};
}

}  // namespace

bool task_wants_next(const TaskInfo& task) {
  return task.segments && task.result && task.result->exit_code == kNextSegmentExitCode;
}

bool receipt_wants_next(const json::Value& receipt) {
  return receipt.find("clock_ns") && integer_at(receipt, "exit_code") == kNextSegmentExitCode;
}

Result<std::vector<RunSegment>> list_segments(Session& session, const std::string& id) {
  const std::string target = "/sets/" + client::percent_encode(id) + "/tasks";
  std::vector<RunSegment> segments;
  // Fetch one task first to distinguish a run from a sweep, whose list can be very long.
  for (const std::size_t limit : {std::size_t{1}, kMaxRunSegments}) {
    const auto items = session.list(target, limit);
    if (!items && items.error().code == Code::not_found) return std::vector<RunSegment>();
    VCP_TRY(items);
    segments.clear();
    for (const std::string& item : *items) {
      VCP_TRY_ASSIGN(const auto task, parse_response<TaskInfo>(item));
      if (!task.segments || task.segment_index) break;
      segments.push_back(as_segment(task));
    }
    if (segments.empty()) {
      return fail(Code::invalid, "set " + id + " is not a run of segments: name one of its tasks");
    }
  }
  return segments;
}

Result<std::optional<RunSegment>> find_next_segment(Session& session, const std::string& task) {
  VCP_TRY_ASSIGN(const auto info,
                 fetch<TaskInfo>(session, "/tasks/" + client::percent_encode(task)));
  if (info.segment_index) {  // Its set lists only the latest segment.
    if (info.next_segment.empty()) return std::nullopt;
    const std::string target = "/tasks/" + client::percent_encode(info.next_segment);
    VCP_TRY_ASSIGN(const auto next, fetch<TaskInfo>(session, target));
    return as_segment(next);
  }
  // The task's `next_segment` may have failed and been retried under another id.
  VCP_TRY_ASSIGN(const auto segments, list_segments(session, info.set_id));
  const auto own = std::ranges::find(segments, task, &RunSegment::task_id);
  if (std::distance(own, segments.end()) < 2) return std::nullopt;
  return *std::next(own);
}

Result<> require_run_result(const std::vector<RunSegment>& segments) {
  const RunSegment& last = segments.back();
  if (last.is_completed() && !last.wants_next) return {};
  const std::string state = last.is_completed() ? "was not continued" : "is " + last.status;
  return fail(Code::conflict, terminal::strip_controls("the run has no result: segment " +
                                                       std::to_string(segments.size()) + ", task " +
                                                       last.task_id + ", " + state));
}

void print_task_notes(Session& session, const std::string& task, bool or_last) {
  const auto info = fetch<TaskInfo>(session, "/tasks/" + client::percent_encode(task));
  if (info) warn_if_doubtful(session, *info);
  if (!info || !info->segments) return;
  const std::uint64_t number = segment_number(*info);
  const bool continues = task_wants_next(*info);
  if (!continues && (!or_last || number == 1)) return;
  const std::string run =
      info->segment_index ? "task " + std::to_string(info->set_index) + " of set " : "the run ";
  std::string text =
      "vcp: this is only segment " + std::to_string(number) + " of " + run + info->set_id;
  if (continues) {
    const std::string& next = info->next_segment;
    text += next.empty() ? ", which was not continued" : ", which continues in task " + next;
  }
  std::cerr << terminal::strip_controls(text) << '\n';
  if (info->segment_index) return;
  std::cerr << "vcp: `vcp tasks wait` gives a run's result, and `vcp receipts get` and `replay` "
               "take the run's id\n";
}

}  // namespace vcp::cli
