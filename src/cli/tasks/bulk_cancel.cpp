// SPDX-License-Identifier: Apache-2.0
#include "bulk_cancel.hpp"

#include <cstddef>

#include "api/responses.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

/// The server's limit on the ids in one request.
constexpr std::size_t kMaxCancelledAtOnce = 200;

constexpr int kMaxCancelPasses = 20;

/// Goes through the list once, and returns whether it had any unfinished task. The newest come
/// first, so a task is cancelled before the end of its predecessor could start it.
Result<bool> cancel_pages(Session& session, const std::string& list,
                          std::vector<std::string>& cancelled) {
  const std::string first_page = list + "&limit=" + std::to_string(kMaxCancelledAtOnce);
  bool found_any = false;
  for (std::string target = first_page;;) {
    VCP_TRY_ASSIGN(const auto page, fetch<TaskPage>(session, target));
    if (!page.items) return fail(Code::malformed, "the server's response is not a list");
    std::string ids;
    for (const TaskInfo& task : *page.items) {
      if (!has_ended(task))
        ids.append(ids.empty() ? "" : ",").append(client::percent_encode(task.task_id));
    }
    if (!ids.empty()) {
      found_any = true;
      VCP_TRY_ASSIGN(const auto response, session.post("/tasks/cancel?ids=" + ids, {}, {}));
      VCP_TRY_ASSIGN(const auto done, parse_response<CancelledIds>(response));
      cancelled.insert(cancelled.end(), done.cancelled.begin(), done.cancelled.end());
    }
    if (page.next_cursor.empty()) return found_any;
    target = first_page + "&cursor=" + client::percent_encode(page.next_cursor);
  }
}

}  // namespace

Result<std::vector<std::string>> cancel_listed_tasks(Session& session, const std::string& list) {
  std::vector<std::string> cancelled;
  // A run in segments may go on in a new task during a pass.
  for (int pass = 0; pass < kMaxCancelPasses; ++pass) {
    VCP_TRY_ASSIGN(const bool found_any, cancel_pages(session, list, cancelled));
    if (!found_any) return cancelled;
  }
  return fail(Code::conflict,
              "such tasks keep arriving, after " + std::to_string(cancelled.size()) +
                  " were cancelled; stop the program that submits them, or use `vcp sets cancel`");
}

}  // namespace vcp::cli
