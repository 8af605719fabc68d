// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <tuple>

#include "engine/coordinator.hpp"
#include "idempotency.hpp"
#include "module_info_cache.hpp"
#include "vcp/wasm/compiler.hpp"
#include "witnessing.hpp"

namespace vcp::server {
class Backups;
class LeasePolls;
class RecentSearches;
class SchedulerReader;
class TaskStatistics;
class Watches;
class WebhookOutbox;
}  // namespace vcp::server

namespace vcp::rest {

/// Limits that the operator can change.
struct Limits {
  std::uint64_t body_bytes = 16ULL << 20;
  std::uint64_t module_bytes = 512ULL << 20;
  std::uint64_t batch_bytes = 256ULL << 20;
  std::uint64_t blob_bytes = 1ULL << 30;
  std::uint64_t scratch_bytes = 1ULL << 30;   ///< for one task
  std::uint64_t fl_model_bytes = 4ULL << 30;  ///< for a federated learning model
  std::uint64_t proving_key_bytes = 4ULL << 30;
  std::optional<std::uint64_t> retained_tasks = {};  ///< the most ended tasks that are kept

  /// Returns the reason why a task cannot have this much scratch space, or "" if it can.
  [[nodiscard]] std::string scratch_problem(std::uint64_t bytes) const {
    if (bytes <= scratch_bytes) return {};
    return "this server allows at most " + std::to_string(scratch_bytes) +
           " bytes of scratch space (max_scratch_mb)";
  }
};

/// The public parts of the mesh's own certificate authority.
struct Authority {
  Digest fingerprint;
  std::string certificate;  ///< PEM
};

/// The settings and the state of the process that routes need. The functions are thread-safe.
struct Process {
  const wasm::Compiler& compiler;
  std::filesystem::path spool_directory;  ///< for responses that clients have not read yet
  Limits limits;
  std::function<bool()> draining;
  std::string own_node;  ///< the id of the node inside this process; empty if there is none
  std::function<std::optional<Authority>()> authority;  ///< returns nothing without `auto_tls`
  std::function<std::string()> url;  ///< returns the configured URL, or the one it listens on
};

/// The parts that every handler may use. A handler that needs more takes one of the structs below
/// instead, so its signature shows what it can reach.
struct State : server::Core, Process {
  ModuleInfoCache& modules;
  InFlightKeys& keys;

  [[nodiscard]] Time now() const { return clock.now(); }
};

struct WatchState : State {
  server::Watches& watches;
  server::LiveLogs& live_logs;
};

struct PollState : State {
  server::LeasePolls& polls;
  server::LiveLogs& live_logs;
};

struct RetryState : State {
  server::RecentSearches& searches;
};

struct ProofState : State {
  server::ProofVerifier& proofs;
};

struct ReceiptState : State {
  server::ReceiptLog& receipts;
  Witnessing witnessing;
};

struct WebhookState : State {
  const server::WebhookOutbox& webhooks;
};

struct BackupState : State {
  server::Backups& backups;
};

class CompressedModules;
struct ContentState : State {
  CompressedModules& compressed;
};

class NodeRankings;
struct NodeListState : State {
  NodeRankings& rankings;
};

class DownloadSlots;
class NodePrograms;
struct InstallerState : State {
  NodePrograms& node_programs;
  DownloadSlots& downloads;
};

template <class T>
class SharedMeasurement;
struct WaitingCounts;
struct BacklogState : State {
  const server::SchedulerReader& reader;
  SharedMeasurement<WaitingCounts>& waiting;
};

struct SystemState : BacklogState {
  SharedMeasurement<std::string>& demand_text;
  const server::TaskStatistics& statistics;
  Witnessing witnessing;
  std::function<std::string()> metrics;  ///< renders the metrics in Prometheus text format
  const Time started_at = now();
  std::string openapi = {};
  std::string docs = {};
};

using States =
    std::tuple<State, WatchState, PollState, RetryState, ProofState, ReceiptState, WebhookState,
               BackupState, ContentState, NodeListState, InstallerState, BacklogState, SystemState>;

}  // namespace vcp::rest
