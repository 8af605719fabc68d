// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "vcp/base/async.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/node/execute.hpp"
#include "vcp/node/lease.hpp"
#include "vcp/node/link.hpp"
#include "vcp/node/machine.hpp"
#include "vcp/node/schedule.hpp"

namespace vcp::wasm {
class ModuleCache;
}

namespace vcp::node {

/// The resources that a node offers, and the timing of its requests to the coordinator.
struct AgentOptions {
  Registration registration = {};
  std::uint64_t memory_mb = 1024;  ///< memory limit for all running tasks together
  double rest = 0;                 ///< seconds a thread sleeps per second of work
  std::filesystem::path cache_directory = {};
  std::uint64_t cache_bytes = std::uint64_t{1} << 30;  ///< disk space for content and states
  Schedule schedule = {};
  std::chrono::milliseconds heartbeat_interval{10'000};
  std::chrono::seconds poll_wait{30};       ///< how long one lease request waits for work
  std::chrono::milliseconds grace{20'000};  ///< time for running tasks to finish on shutdown
  /// Where nodes pass on their downloads, if anywhere. It is limited to `cache_bytes` too.
  std::filesystem::path shared_downloads = {};
  /// When the node will hand back its tasks. It is only declared: the caller must call stop().
  std::optional<std::chrono::steady_clock::time_point> work_ends = {};
  /// The total size of the published modules that the node compiles while it is idle.
  std::uint64_t prepare_bytes = 0;
  /// The cache that they are compiled into. It must outlive the agent. If null, none are.
  wasm::ModuleCache* modules = nullptr;
};

/// A node's current state.
struct AgentSummary {
  bool registered = false;
  std::string node_id = {};        ///< empty until the node has registered
  std::string paused = {};         ///< why the node has paused itself; empty if it has not
  std::string state = {};          ///< a phrase that completes "The node ...", such as "takes work"
  std::string newer_version = {};  ///< the coordinator's release, if this program's is older
  std::size_t running = 0;
  std::size_t held = 0;
  std::uint64_t reported = 0;  ///< results accepted since the start
};

/// A node: registers, sends heartbeats, leases and runs tasks, and reports the results,
/// within its owner's limits. Works with any Link. Several threads may run the io_context.
class Agent {
 public:
  /// Opens the caches. Arguments passed by reference must outlive the agent.
  [[nodiscard]] static Result<std::unique_ptr<Agent>> create(asio::io_context& io,
                                                             AgentOptions options, Link& link,
                                                             Execute execute, Machine& machine,
                                                             const Clock& clock, Random& random);

  /// Blocks until the running tasks have ended; see `summary().running`.
  ~Agent();

  /// Runs the node until stop() is called. Then lets tasks finish or hand over their states within
  /// the grace period, hands back the rest, and returns. Fails if the coordinator permanently
  /// rejects the node. Call it only once.
  [[nodiscard]] Async<Result<>> run();

  /// Makes run() shut down and return. Thread-safe; can be called repeatedly.
  void stop();

  /// Returns the current state. Thread-safe.
  [[nodiscard]] AgentSummary summary() const;

 private:
  class Impl;
  explicit Agent(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace vcp::node
