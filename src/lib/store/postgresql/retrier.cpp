// SPDX-License-Identifier: Apache-2.0
#include "retrier.hpp"

#include <algorithm>
#include <utility>

#include "database_error.hpp"

namespace vcp::store {
namespace {

constexpr BootClock::duration kMaxRetryDelay{1'000};
constexpr BootClock::duration kShutdownSilenceTimeout{1'000};

}  // namespace

Result<> Retrier::run(Work work, const std::function<Result<>()>& attempt) {
  if (!lease_.holds()) return leadership_lost();
  State& state = states_[std::to_underlying(work)];
  const std::optional<Error> known = health_.error(work);
  if (known && clock_.now() < state.refused_until.load()) return std::unexpected(*known);
  Result<> done = attempt_once(work, attempt);
  if (!done && !known && is_database_error(done.error())) {
    ++state.retrying;
    done = retry(work, attempt, done.error());
    --state.retrying;
  }
  if (!done) return std::unexpected(for_clients(done.error()));
  return done;
}

Result<> Retrier::retry(Work work, const std::function<Result<>()>& attempt, Error error) {
  const BootClock::time_point until = clock_.now() + kRetryPeriod;
  BootClock::duration pause = kRetryInterval;
  // A full disk will not be fixed within seconds, and each attempt would fill it further.
  while (error.code != Code::no_space && lease_.holds() && !is_overdue() &&
         clock_.now() + pause < until) {
    health_.failed(work, error);
    // Sleep in slices, so that waiting requests fail promptly if leadership is lost.
    for (auto slices = pause / kRetryInterval; slices > 0 && lease_.holds(); --slices) {
      clock_.sleep(kRetryInterval);
    }
    pause = std::min(2 * pause, kMaxRetryDelay);
    if (!lease_.holds()) break;
    Result<> done = attempt_once(work, attempt);
    if (done) health_.succeeded(work);
    if (done) return done;
    if (!is_database_error(done.error())) {
      health_.gave_up(work, error);  // a probe will detect when the database works again
      return done;
    }
    error = std::move(done.error());
  }
  health_.gave_up(work, error);
  return std::unexpected(std::move(error));
}

/// After a failure, refuses the same work for as long as the attempt took. Otherwise each request
/// in a thread's queue would wait for the timeouts of all requests ahead of it.
Result<> Retrier::attempt_once(Work work, const std::function<Result<>()>& attempt) {
  const BootClock::time_point begun = clock_.now();
  Result<> done = attempt();
  if (!done) {
    const BootClock::time_point now = clock_.now();
    states_[std::to_underlying(work)].refused_until = now + std::min(now - begun, kSilenceTimeout);
  }
  return done;
}

std::optional<Error> Retrier::given_up(Work work) const {
  if (states_[std::to_underlying(work)].retrying > 0) return std::nullopt;
  return health_.error(work);
}

bool Retrier::keeps_waiting(std::chrono::steady_clock::duration silence) const {
  return lease_.holds() && silence < (is_overdue() ? kShutdownSilenceTimeout : kSilenceTimeout);
}

void Retrier::prepare_to_stop() {
  BootClock::time_point never = BootClock::time_point::max();
  stop_at_.compare_exchange_strong(never, clock_.now() + kStopGrace);
}

}  // namespace vcp::store
