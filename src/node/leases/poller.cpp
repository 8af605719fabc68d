// SPDX-License-Identifier: Apache-2.0
#include "poller.hpp"

#include <algorithm>
#include <utility>

#include "outage_tracker.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/client/backoff.hpp"

namespace vcp::node {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// Consecutive failed lease requests before the node's state shows the failure. A single one may be
/// caused by a proxy or a failover.
constexpr int kFailedPollsShown = 2;

}  // namespace

Poller::Poller(Executor executor, Link& link, Random& random, seconds wait, Hooks hooks)
    : executor_(executor),
      link_(link),
      random_(random),
      wait_(wait),
      hooks_(std::move(hooks)),
      room_(executor) {}

Async<void> Poller::run(std::function<bool()> over) {
  client::Backoff backoff(random_, milliseconds(100), seconds(2));
  const std::function<bool()> may_ask = [this, &over] {
    return over() || link_.delay_for_new_work() == milliseconds::zero();
  };
  int failures = 0;
  while (!over()) {
    std::uint32_t wanted = hooks_.wanted();
    if (wanted == 0) {
      co_await room_.wait(seconds(1));
      continue;
    }
    const auto head_start = lease_request_delay(hooks_.load(), wanted);
    if (head_start.count() > 0) {
      co_await pause_for(executor_, head_start);
      wanted = std::max(wanted, hooks_.wanted());
    }
    // After repeated failures, poll without waiting so that recovery is noticed immediately.
    const seconds poll_wait = failures < kFailedPollsShown ? wait_ : seconds(0);
    auto leases = co_await link_.lease(wanted, poll_wait);
    if (leases) {
      backoff.reset();
      if (std::exchange(failures, 0) > 0) {
        set_failure("");
        hooks_.on_recovered();
      }
      hooks_.on_leases(std::move(*leases));
    } else if (!over()) {
      failed(leases.error(), ++failures);
      co_await pause_unless(executor_, backoff.next(), over);
      co_await pause_unless(executor_, link_.delay_for_new_work(), may_ask);
    }
  }
}

void Poller::failed(const Error& error, int in_a_row) {
  if (is_unknown_node(error)) hooks_.on_unknown_node();
  spdlog::debug("cannot get leases: {}", error.message);
  if (in_a_row != kFailedPollsShown) return;
  set_failure(reason_of(error));
  hooks_.on_failing();
}

void Poller::set_failure(std::string reason) {
  const MutexLock lock(mutex_);
  failure_ = std::move(reason);
}

std::string Poller::failure() const {
  const MutexLock lock(mutex_);
  return failure_;
}

}  // namespace vcp::node
