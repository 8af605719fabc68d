// SPDX-License-Identifier: Apache-2.0
#include "renewals.hpp"

#include <algorithm>

#include "postgresql/database_error.hpp"

namespace vcp::store {
namespace {

/// Leaves time for another attempt on a new connection before the lease ends.
constexpr BootClock::duration kRenewalTimeout = kLeaseDuration / 2;

}  // namespace

Renewals::Renewals(ConnectionPool& pool, LeaderLease& lease, Health& health)
    : lease_(lease),
      health_(health),
      tables_(pool, [](auto silence) { return silence < kRenewalTimeout; }),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

Renewals::~Renewals() {
  thread_ = {};
  lease_.resign(tables_);
}

Result<> Renewals::flush() {
  MutexLock lock(mutex_);
  const std::uint64_t next = wanted_ = sent_ + 1;
  changed_.notify_all();
  while (!changed_.wait_for(lock, kRetryInterval,
                            [&]() VCP_REQUIRES(mutex_) { return confirmed_ >= next; })) {
    if (!lease_.holds()) return leadership_lost();
  }
  return {};
}

Renewals::Duration Renewals::round_trip() const {
  const MutexLock lock(mutex_);
  return round_trip_;
}

void Renewals::run(const std::stop_token& stop) {
  MutexLock lock(mutex_);
  while (lease_.holds() && !stop.stop_requested()) {
    ++sent_;
    lock.unlock();
    const auto begun = std::chrono::steady_clock::now();
    const bool is_confirmed = renew();
    lock.lock();
    if (!is_confirmed) {
      changed_.wait_for(lock, stop, kRetryInterval, [] { return false; });
      continue;
    }
    confirmed_ = sent_;
    round_trip_ = std::min(round_trip_, std::chrono::steady_clock::now() - begun);
    changed_.notify_all();
    changed_.wait_until(lock, stop, begun + kRenewalInterval,
                        [this]() VCP_REQUIRES(mutex_) { return wanted_ > sent_; });
  }
  if (!stop.stop_requested()) lease_.lose();
}

bool Renewals::renew() {
  const Result<> renewed = lease_.renew(tables_);
  if (!renewed) {
    health_.failed(Work::lead, renewed.error());
    return false;
  }
  health_.succeeded(Work::lead);
  return lease_.holds();
}

}  // namespace vcp::store
