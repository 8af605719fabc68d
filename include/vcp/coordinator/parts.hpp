// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <stop_token>
#include <string>

#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/coordinator/catalog.hpp"
#include "vcp/coordinator/contents.hpp"
#include "vcp/coordinator/event_log.hpp"
#include "vcp/coordinator/history.hpp"
#include "vcp/coordinator/live_logs.hpp"
#include "vcp/coordinator/pool.hpp"
#include "vcp/coordinator/proofs.hpp"
#include "vcp/coordinator/receipt_log.hpp"
#include "vcp/coordinator/records.hpp"
#include "vcp/coordinator/sets.hpp"
#include "vcp/coordinator/usage.hpp"
#include "vcp/coordinator/views.hpp"
#include "vcp/mesh/core.hpp"
#include "vcp/store/backend.hpp"

/// What the writer and those who read beside it share. Nothing here knows about either.
namespace vcp::coordinator {

struct Statistics {
  mesh::Counts active;
  EndedCounts ended;
};

/// What readers see. Only the writer changes it.
struct Views {
  const store::Backend& store;
  const mesh::Settings settings;
  NodeRegistry nodes;
  TaskStore tasks;
  SetRegistry sets = {};
  EventLog events;
  History history;
  Catalog<Module> modules = {};
  Catalog<Blob> blobs = {};
  Catalog<Circuit> circuits = {};
  TokenRegistry tokens = {};
  Usage usage = Usage(store);

  /// The description of a durable module of the catalog, which holds it only if it is short.
  [[nodiscard]] Result<std::string> description_of(const Module& module) const;

  [[nodiscard]] const mesh::OwnerPolicy& policy(const std::string& owner) const {
    return settings.policy(owner);
  }

  /// `no_space` unless the owner may have so many bytes of content more, and so many modules,
  /// blobs, circuits, sets and tokens for clients of its FL jobs.
  [[nodiscard]] Result<> may_store(const std::string& owner, std::uint64_t bytes,
                                   std::uint64_t objects = 0) const;

  /// Likewise for one content. If the owner has it already, it passes even above the limit.
  [[nodiscard]] Result<> may_store(const std::string& owner, const StoredFile& content,
                                   std::uint64_t objects = 0) const;

  /// Fails with `no_space` if content of this size cannot pass `may_store`, whatever its digest
  /// turns out to be.
  [[nodiscard]] Result<> may_receive(const std::string& owner, std::uint64_t bytes) const;

  /// Returns by how much the contents would bring the owner closer to its limit; 0 if it has none.
  [[nodiscard]] std::uint64_t added_bytes(const std::string& owner,
                                          std::span<const StoredFile> contents) const;
};

/// Threads for work that the writer must not wait for, by how long that takes.
struct Pools {
  Pool quick;
  Pool slow;    ///< seconds: what is short need not wait behind it
  Pool reruns;  ///< a program that runs again may take as long as its time limit
  std::stop_source stopping = {};

  void stop();

  /// Runs one piece of work on the calling thread; false if none waits.
  bool step() { return quick.step() || slow.step() || reruns.step(); }
};

struct Parts {
  const Clock& clock;
  Random& random;
  Pools pools;
  Views views;
  Contents contents;
  LiveLogs live_logs;
  ReceiptLog receipts;
  ProofVerifier proofs;

  /// Removes content on a pool, unless something needs it.
  void remove_later(const Digest& digest) {
    pools.quick.post([this, digest] { contents.remove_if_unused(digest); });
  }
};

}  // namespace vcp::coordinator
