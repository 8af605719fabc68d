// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "cursor.hpp"
#include "request.hpp"
#include "retries/repair.hpp"
#include "retries/stages.hpp"

/// The parts that the retries of sets and of pipelines share.
namespace vcp::rest {

/// One request of a retry that can take several.
struct RetryStep {
  const http::Request& request;
  RetryRequest asked;
  RetryProgress progress;
  bool is_last = true;  ///< Cleared by `pause`.

  /// Returns the cursor with which the client continues.
  [[nodiscard]] std::string pause() {
    is_last = false;
    return progress.cursor();
  }
};

/// Takes a step, and returns the body of its response.
using TakeRetryStep = Async<Result<std::string>> (*)(State& api, RetryStep& step);

/// Handles a request with `take`. Only the last response is stored under an idempotency key.
[[nodiscard]] Async<Handled> handle_retry_step(State& api, http::Request& request, Query query,
                                               TakeRetryStep take);

/// Waits until earlier failures have cancelled their dependents, which takes many cycles if they
/// are many. Otherwise some would be cancelled after the search for them.
[[nodiscard]] Async<Result<>> await_cancellations(State& api);

/// Searches the owner's tasks for the stages that were cancelled because of a predecessor.
[[nodiscard]] Async<Result<>> find_stopped_stages(State& api, const std::string& owner,
                                                  server::StoppedStages& stopped);

/// Searches them for `first` and the stages that have read its files.
[[nodiscard]] Async<Result<std::vector<server::Stage>>> find_reading_stages(
    State& api, const std::string& owner, server::Stage first);

/// Submits the repairs that are due in a stage of `owner`, and in its readers `with_dependents`.
/// The round is over once the report has none that are running.
[[nodiscard]] Async<Result<server::RepairReport>> repair_stages(State& api, RetryStep& step,
                                                                const std::string& owner,
                                                                server::Stage first,
                                                                bool with_dependents);

}  // namespace vcp::rest
