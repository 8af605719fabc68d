// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>

#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/coordinator/proofs.hpp"
#include "vcp/coordinator/receipt_log.hpp"
#include "vcp/coordinator/views.hpp"
#include "vcp/mesh/core.hpp"
#include "vcp/store/committer.hpp"

namespace vcp::coordinator {

/// Runs a rank of a task again in this process, on the calling thread; an error if that could not
/// be done at all, or was stopped. Of the report, what says who ran it stays empty.
using Rerun = std::function<Result<mesh::Report>(const mesh::Task& task, std::uint32_t rank,
                                                 const std::stop_token& stop)>;

struct Options {
  mesh::Settings mesh;
  std::size_t max_queued_commands = 100'000;
  /// Of the disk, but at most a twentieth of it, for what frees room, and for results.
  std::uint64_t disk_reserve_bytes = 0;
  std::size_t keep_ended_in_memory = 10'000;
  std::optional<Duration> keep_ended_for = {};         ///< none: for ever
  std::optional<std::uint64_t> keep_ended_tasks = {};  ///< none: any number
  std::optional<Duration> keep_unused_blobs_for = {};  ///< none: for ever
  std::size_t keep_events = 100'000;
  std::size_t pool_threads = 2;
  std::size_t max_pool_queue = 1'000;
  Duration keep_answers{24 * 60 * 60 * 1000};  ///< of requests with an Idempotency-Key
  Rerun rerun = {};                            ///< for the verification mode `recheck`
  std::chrono::milliseconds verify_again{
      1'000};                         ///< after a failure of our own; doubles to 64-fold
  ReceiptLog::Options receipts = {};  ///< with at least one key
  std::shared_ptr<const zk::ReceiptVerifiers> receipt_verifiers =
      zk::ReceiptVerifiers::make().value();
  bool stepped = false;  ///< for simulations: no thread and no timer, but `Coordinator::Steps`
};

/// Told what is measured, on whatever thread it happens.
struct Observer {
  std::function<void(const store::Committer::Sample&)> committed = [](const auto&) {};
  ObserveCopy copied_out = [](const CopyOut&) {};
  ObserveProofs verified_proofs = [](std::size_t, std::size_t, double) {};
};

}  // namespace vcp::coordinator
