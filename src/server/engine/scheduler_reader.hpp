// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <span>
#include <vector>

#include "vcp/base/async.hpp"
#include "vcp/scheduler/scheduler.hpp"

namespace vcp::server {

class SingleWriter;

/// Asks the scheduler about many tasks, in short slices between commit cycles. Unlike a command, a
/// call does not wait for the disk, so that metrics are served while it stalls. Calls fail once the
/// store has failed. Thread-safe.
class SchedulerReader {
 public:
  SchedulerReader(SingleWriter& writer, asio::io_context& io, const Clock& clock)
      : writer_(writer), io_(io), clock_(clock) {}

  /// Makes the scheduler fire its due timers before the next slice, as it does before a command.
  void catch_up() const;

  /// Returns all slices of the demand.
  [[nodiscard]] Async<Result<std::vector<scheduler::Demand>>> demand(
      const scheduler::PoolOffer& pool) const;

  /// Returns why each of the tasks is pending, or `nothing` if it no longer is.
  [[nodiscard]] Async<Result<std::vector<scheduler::WaitReason>>> pending_reasons(
      std::span<const model::TaskPtr> tasks) const;

 private:
  [[nodiscard]] Async<Result<>> between_cycles(const std::function<void()>& read) const;

  SingleWriter& writer_;
  asio::io_context& io_;
  const Clock& clock_;
};

}  // namespace vcp::server
