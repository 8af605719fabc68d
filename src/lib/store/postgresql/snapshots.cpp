// SPDX-License-Identifier: Apache-2.0
#include "snapshots.hpp"

#include <algorithm>
#include <chrono>

#include "postgresql/libpq/log_parts.hpp"
#include "postgresql/libpq/snapshot.hpp"
#include "vcp/base/system/threads.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

constexpr std::chrono::seconds kSnapshotTimeout{10};
constexpr std::chrono::seconds kSnapshotRetryDelay{5};
constexpr unsigned kMaxBackoffDoublings = 6;

}  // namespace

Snapshots::Snapshots(ConnectionPool& pool, Pacer& pacer, const LeaderLease& lease, Health& health,
                     Replica& replica, std::uint64_t after_bytes)
    : pool_(pool),
      pacer_(pacer),
      lease_(lease),
      health_(health),
      replica_(replica),
      after_bytes_(after_bytes),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

void Snapshots::add_to_log(std::size_t bytes) {
  const MutexLock lock(mutex_);
  log_bytes_ += bytes;
  grown_.notify_one();
}

void Snapshots::run(const std::stop_token& stop) {
  const auto should_continue = [&] { return lease_.holds() && !stop.stop_requested(); };
  const WaitPolicy wait_policy = [&](auto silence) {
    return should_continue() && silence < kSnapshotTimeout;
  };
  bool is_counted = false;
  while (should_continue()) {
    if (is_counted && !(wait_until_due(stop) && back_off(stop))) return;
    const Result<> done = pool_.use(wait_policy, [&](Connection& connection) {
      return is_counted ? write(connection) : count(connection);
    });
    if (done) {
      // A successful count does not prove that there is room for a snapshot that failed earlier.
      if (is_counted || health_.no_space_failures(Work::snapshot) == 0) {
        health_.succeeded(Work::snapshot);
      }
      is_counted = true;
    } else if (should_continue()) {
      health_.gave_up(Work::snapshot, done.error());
      sleep_for(kSnapshotRetryDelay, stop);
    }
  }
}

bool Snapshots::wait_until_due(const std::stop_token& stop) {
  MutexLock lock(mutex_);
  return grown_.wait(lock, stop, [this]() VCP_REQUIRES(mutex_) {
    return log_bytes_ >= std::max(after_bytes_, snapshot_bytes_);
  });
}

/// Waits with exponential backoff after running out of space, because a snapshot that does not fit
/// also fills the disk for commits. Returns false if a stop is requested.
bool Snapshots::back_off(const std::stop_token& stop) {
  const unsigned failures = health_.no_space_failures(Work::snapshot);
  if (failures == 0) return true;
  const auto pause = kSnapshotRetryDelay * (1U << std::min(failures - 1, kMaxBackoffDoublings));
  sleep_for(pause, stop);
  return !stop.stop_requested();
}

/// Measures the log and the snapshot that previous leaders left behind.
Result<> Snapshots::count(Connection& connection) {
  VCP_TRY_ASSIGN(const std::uint64_t log, log_bytes_after_snapshot(connection));
  VCP_TRY_ASSIGN(
      const auto snapshot,
      connection.run("select coalesce(sum(length(piece)), 0)::bigint from vcp_snapshot"));
  const MutexLock lock(mutex_);
  log_bytes_ += log;
  snapshot_bytes_ = snapshot.number(0, 0);
  return {};
}

Result<> Snapshots::write(Connection& connection) {
  MutexLock lock(mutex_);
  const std::uint64_t covered = log_bytes_;
  lock.unlock();
  VCP_TRY_ASSIGN(const std::uint64_t bytes, write_snapshot(connection, pacer_, replica_.records(),
                                                           replica_.applied(), lease_.term()));
  lock.lock();
  log_bytes_ -= covered;
  snapshot_bytes_ = bytes;
  return {};
}

}  // namespace vcp::store
