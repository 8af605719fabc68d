// SPDX-License-Identifier: Apache-2.0
#include "run_segments.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <iterator>
#include <string_view>

#include "json/exact.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

constexpr std::string_view kNextSegmentExitCode = "75";

/// The maximum number of tasks in a set.
constexpr std::size_t kMaxRunSegments = 1'000'000;

}  // namespace

bool task_wants_next(const json::Value& task) {
  return task.find("segments") && text_at(task, "result.exit_code") == kNextSegmentExitCode;
}

bool receipt_wants_next(const json::Value& receipt) {
  return receipt.find("clock_ns") && text_at(receipt, "exit_code") == kNextSegmentExitCode;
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
      json::Document document;
      VCP_TRY_ASSIGN(const auto task, read(document, item));
      if (!task.find("segments")) break;
      segments.push_back({.task_id = text_at(task, "task_id"),
                          .status = text_at(task, "status"),
                          .wants_next = task_wants_next(task)});
    }
    if (segments.empty()) {
      return fail(Code::invalid, "set " + id + " is not a run of segments: name one of its tasks");
    }
  }
  return segments;
}

Result<std::optional<RunSegment>> find_next_segment(Session& session, const std::string& task) {
  VCP_TRY_ASSIGN(const auto response, session.get("/tasks/" + client::percent_encode(task)));
  json::Document document;
  VCP_TRY_ASSIGN(const auto object, read(document, response));
  // The task's `next_segment` may have failed and been retried under another id.
  VCP_TRY_ASSIGN(const auto segments, list_segments(session, text_at(object, "set_id")));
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

void print_segment_note(Session& session, const std::string& task, bool or_last) {
  const auto response = session.get("/tasks/" + client::percent_encode(task));
  if (!response) return;
  json::Document document;
  const auto object = read(document, *response);
  if (!object || !object->find("segments")) return;
  const std::uint64_t index = integer_at(*object, "set_index");
  const bool continues = task_wants_next(*object);
  if (!continues && (!or_last || index == 0)) return;
  std::string text = "vcp: this is only segment " + std::to_string(index + 1) + " of the run " +
                     text_at(*object, "set_id");
  if (continues) {
    const std::string next = text_at(*object, "next_segment");
    text += next.empty() ? ", which was not continued" : ", which continues in task " + next;
  }
  std::cerr << terminal::strip_controls(text)
            << "\nvcp: `vcp tasks wait` gives a run's result, and `vcp receipts get` and `replay` "
               "take the run's id\n";
}

}  // namespace vcp::cli
