// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>

#include "state/copy_out.hpp"
#include "state/proof_verifier.hpp"
#include "state/receipts/receipt_log.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/scheduler/scheduler.hpp"
#include "vcp/store/committer.hpp"

namespace vcp::server {

/// Reruns one rank of a task in this process, on the calling thread. Fails if the run could not be
/// carried out or was stopped. The report's fields that identify the node are left empty.
using Rerun = std::function<Result<scheduler::Report>(const model::Task& task, std::uint32_t rank,
                                                      const std::stop_token& stop)>;

struct Options {
  scheduler::Settings mesh;
  std::size_t max_queued_commands = 100'000;
  /// Disk space reserved for results and for operations that free space. Capped at 5% of the disk.
  std::uint64_t disk_reserve_bytes = 0;
  std::size_t keep_ended_in_memory = 10'000;
  std::optional<Duration> keep_ended_for = {};         ///< unset: forever
  std::optional<std::uint64_t> keep_ended_tasks = {};  ///< unset: no limit
  std::optional<Duration> keep_unused_blobs_for = {};  ///< unset: forever
  std::size_t keep_events = 100'000;
  std::size_t max_pending_deliveries = 10'000;  ///< for each webhook; at least 1
  Duration webhook_retry_delay{5'000};          ///< after a delivery's first failure
  std::size_t pool_threads = 2;
  std::size_t max_pool_queue = 1'000;
  Duration keep_responses{24 * 60 * 60 * 1000};  ///< for requests with an Idempotency-Key
  Rerun rerun = {};                              ///< for the verification mode `recheck`
  /// The delay before retrying after a failure of the coordinator itself. Doubles with each
  /// failure, up to 64 times this value.
  std::chrono::milliseconds retry_delay{1'000};
  ReceiptLog::Options receipts = {};  ///< must have at least one key
  std::shared_ptr<const zk::ReceiptVerifiers> receipt_verifiers =
      zk::ReceiptVerifiers::make().value();
  bool stepped = false;  ///< for simulations: `Coordinator::Steps` replaces threads and timers
};

/// Callbacks that receive measurements. They may be called on any thread.
struct Observer {
  std::function<void(const store::Committer::Sample&)> committed = [](const auto&) {};
  ObserveCopy copied_out = [](const CopyOut&) {};
  ObserveProofs verified_proofs = [](std::size_t, std::size_t, double) {};
};

}  // namespace vcp::server
