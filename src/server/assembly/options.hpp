// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "checkpoints/state_keeper.hpp"
#include "content/bucket/keeper.hpp"
#include "retention/retention.hpp"
#include "state/copy_out.hpp"
#include "state/proof_verifier.hpp"
#include "state/receipts/receipt_log.hpp"
#include "tasks/verification.hpp"
#include "training/on_commit.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/scheduler/scheduler.hpp"
#include "vcp/store/committer.hpp"
#include "webhooks/outbox.hpp"

namespace vcp::server {

struct Options {
  scheduler::Settings mesh;
  std::size_t max_queued_commands = 100'000;
  std::uint64_t disk_reserve_bytes = 0;
  BucketOptions bucket = {};
  std::size_t keep_ended_in_memory = 10'000;
  RetentionOptions keep = {};
  StateLimits keep_states = {};
  std::size_t keep_events = 100'000;
  WebhookOptions webhooks = {};
  FlOptions training = {};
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
  bool stepped = false;  ///< for simulations: `Assembly::step_*` replace threads and timers
  SimulatedTimer retry_timer = {};  ///< for simulations
};

/// Callbacks that receive measurements. They may be called on any thread.
struct Observer {
  std::function<void(const store::Committer::Sample&)> committed = [](const auto&) {};
  ObserveCopy copied_out = [](const CopyOut&) {};
  ObserveProofs verified_proofs = [](std::size_t, std::size_t, double) {};
};

}  // namespace vcp::server
