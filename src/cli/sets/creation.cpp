// SPDX-License-Identifier: Apache-2.0
#include "creation.hpp"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <nlohmann/json.hpp>
#include <thread>
#include <utility>

#include "api/responses.hpp"
#include "base/json/text.hpp"
#include "base/output/progress.hpp"
#include "base/output/warning.hpp"
#include "base/signal_callback.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

/// Limits on one batch of submissions, in tasks and in bytes.
constexpr std::size_t kMaxBatch = 1'000;
constexpr std::size_t kMaxBatchBytes = std::size_t{8} << 20;

/// The delay before retrying when the server has no room for more tasks.
constexpr std::chrono::seconds kRetryDelay{2};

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

Result<BatchResult> submit_from(Session& session, const std::string& set, std::uint32_t first,
                                std::uint32_t count, const MakeSubmission& make) {
  std::string lines;
  for (std::uint32_t index = first; index < count; ++index) {
    if (index - first == kMaxBatch || lines.size() > kMaxBatchBytes) break;
    VCP_TRY_ASSIGN(const std::string body, make(set, index));
    lines.append(body).push_back('\n');
  }
  return submit_batch(session, lines);
}

/// Cancels an incomplete set, which is useless, and adds the outcome to `error`.
Error give_up_set(Session& session, const std::string& set, Error error) {
  const auto cancelled = session.post("/sets/" + client::percent_encode(set) + "/cancel", {}, {});
  error.message += cancelled ? "; the set is cancelled" : "; set " + set + " is incomplete";
  return error;
}

}  // namespace

Result<std::string> create_set(Session& session, const SetTerms& terms, const MakeSubmission& make,
                               const NameTask& name) {
  const SignalHold interruption(
      "\nvcp: cancelling the set, because not all of its tasks have been submitted\n");
  Json body{{"name", terms.name}, {"tasks", terms.tasks}};
  if (!terms.on_failure.empty()) body["on_failure"] = terms.on_failure;
  if (terms.copies) body["copies"] = true;
  const auto response = session.post("/sets", to_text(body), "application/json");
  VCP_TRY_ASSIGN(std::string set, string_member(response, "set_id"));
  Progress progress;
  for (std::uint32_t next = 0;;) {
    if (interruption.signal_received()) {
      const Error end = give_up_set(session, set, {.code = Code::io, .message = "interrupted"});
      std::cerr << "vcp: " << end.message << '\n';
      return std::unexpected(end);
    }
    if (next == terms.tasks) return set;
    progress.show("submitting", static_cast<double>(next) / terms.tasks, "");
    const auto taken = submit_from(session, set, next, terms.tasks, make);
    if (!taken) return std::unexpected(give_up_set(session, set, taken.error()));
    next += taken->tasks;
    if (taken->is_temporary) {
      std::this_thread::sleep_for(kRetryDelay);
    } else if (!taken->refusal.empty()) {
      const Error refusal{.code = Code::invalid, .message = name(next) + ": " + taken->refusal};
      return std::unexpected(give_up_set(session, set, refusal));
    }
  }
}

void warn_if_incomplete(const SetInfo& set) {
  if (set.never_submitted == 0) return;
  print_warning("the set is incomplete: " + std::to_string(set.never_submitted) + " of " +
                std::to_string(set.tasks + set.never_submitted) +
                " tasks were never submitted, and a retry cannot add them; submit the set again");
}

}  // namespace vcp::cli
