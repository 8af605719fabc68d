// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "catalog.hpp"
#include "invitation_registry.hpp"
#include "pool.hpp"
#include "proof_verifier.hpp"
#include "records/records.hpp"
#include "state/content/contents.hpp"
#include "state/content/usage.hpp"
#include "state/events/event_log.hpp"
#include "state/events/history.hpp"
#include "state/nodes/node_registry.hpp"
#include "state/nodes/offenders.hpp"
#include "state/receipts/receipt_log.hpp"
#include "state/tasks/doubt_cache.hpp"
#include "state/tasks/live_logs.hpp"
#include "state/tasks/resumable_states.hpp"
#include "state/tasks/set_registry.hpp"
#include "state/tasks/task_store.hpp"
#include "state/training/jobs.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/scheduler/scheduler.hpp"
#include "vcp/store/backend.hpp"

/// The components shared by the writer and the readers. They depend on neither.
namespace vcp::server {

/// The state that readers see. Only the writer changes it.
struct Views {
  const store::Backend& store;
  const scheduler::Settings settings;
  NodeRegistry nodes;
  Offenders offenders = {};
  TaskStore tasks;
  SetRegistry sets = {};
  ResumableStates resumable = {};
  EventLog events;
  History history;
  Catalog<Module> modules = {};
  Catalog<Blob> blobs = {};
  Catalog<Circuit> circuits = {};
  TokenRegistry tokens = {};
  InvitationRegistry invitations = {};
  FlJobs fl_jobs = FlJobs(store);
  Usage usage = Usage(store);
  mutable DoubtCache doubts = DoubtCache(offenders);  ///< Readers fill it.

  /// Returns a module's description. The catalog holds only short descriptions and long ones are
  /// read from the store, so the module must be durable.
  [[nodiscard]] Result<std::string> description_of(const Module& module) const;

  [[nodiscard]] const scheduler::OwnerPolicy& policy(const std::string& owner) const {
    static constexpr scheduler::OwnerPolicy kNoQuotas;
    return owner == kPublisher ? kNoQuotas : settings.policy(owner);
  }

  /// Returns how many objects count towards the owner's quota.
  [[nodiscard]] std::uint64_t count_objects(const std::string& owner) const;

  /// Fails with `no_space` unless the owner's quota allows `bytes` more content and `objects` more
  /// objects. Objects are modules, blobs, circuits, sets and FL client tokens.
  [[nodiscard]] Result<> may_store(const std::string& owner, std::uint64_t bytes,
                                   std::uint64_t objects = 0) const;

  /// Checks the quota for one file. Content that the owner already has passes even above the limit.
  [[nodiscard]] Result<> may_store(const std::string& owner, const StoredFile& content,
                                   std::uint64_t objects = 0) const;

  /// Fails with `no_space` if content of this size cannot pass `may_store`, whatever its digest
  /// turns out to be.
  [[nodiscard]] Result<> may_receive(const std::string& owner, std::uint64_t bytes) const;

  /// Returns how many bytes `contents` would add to the owner's usage, or 0 if it has no limit.
  [[nodiscard]] std::uint64_t added_bytes(const std::string& owner,
                                          std::span<const StoredFile> contents) const;
};

struct Services {
  const Clock& clock;
  Random& random;
  Pools pools;
  Views views;
  Contents contents;
  LiveLogs live_logs;
  ReceiptLog receipts;
  ProofVerifier proofs;

  /// Queues a pool job that removes the content if it is unused.
  void remove_later(const Digest& digest) {
    pools.quick.post([this, digest] { contents.remove_if_unused(digest); });
  }
};

}  // namespace vcp::server
