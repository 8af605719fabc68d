// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>

#include "vcp/agent/agent.hpp"
#include "vcp/agent/link.hpp"
#include "vcp/agent/machine.hpp"
#include "vcp/agent/prove.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/coordinator/coordinator.hpp"
#include "vcp/coordinator/handover.hpp"
#include "vcp/wasm/cache.hpp"
#include "vcp/wasm/compiler.hpp"
#include "vcp/wasm/engine.hpp"

namespace vcp::daemon {

/// A Link to a coordinator in the same process.
class LocalLink final : public agent::Link {
 public:
  LocalLink(coordinator::Coordinator& coordinator, NodeId node)
      : coordinator_(coordinator), node_(std::move(node)) {}

  Async<Result<std::string>> register_node(const agent::Registration& registration) override;
  Async<Result<agent::HeartbeatReply>> heartbeat(const agent::Heartbeat& beat) override;
  Async<Result<std::vector<agent::Lease>>> lease(std::uint32_t max,
                                                 std::chrono::seconds wait) override;
  Async<Result<std::vector<agent::Settlement>>> report(
      std::span<const agent::Report> reports) override;
  Async<Result<std::vector<agent::FollowedLog>>> share_logs(std::vector<agent::LogPart> parts,
                                                            std::chrono::seconds wait) override;
  Async<Result<>> download(const Digest& id, const agent::ByteSink& sink) override;
  void interrupt() override;

 private:
  [[nodiscard]] Async<Result<coordinator::PreparedReport>> prepare(const agent::Report& report);

  coordinator::Coordinator& coordinator_;
  NodeId node_;
};

struct LocalNodeOptions {
  std::uint32_t slots = 0;
  std::uint64_t memory_mb = 0;
  std::uint64_t disk_mb = 0;
  std::uint64_t module_bytes = 0;  ///< maximum size of a module
  std::filesystem::path data_dir;
  std::optional<std::chrono::milliseconds> grace = {};  ///< overrides the agent's default
};

/// Tests the sandbox at startup, before a standby can be elected. Fails if the sandbox does not
/// work and `local_slots` asks for a local node. Without a local node it only logs an error,
/// because the coordinator can still serve its existing modules.
[[nodiscard]] Result<> check_sandbox(const wasm::CompilerProgram& program,
                                     std::uint32_t local_slots);

/// The node that runs inside vcpd, named "local". It uses the same agent and the same leases as
/// vcp-node.
class LocalNode {
 public:
  static constexpr std::string_view kId = "local";

  [[nodiscard]] static Result<std::unique_ptr<LocalNode>> create(
      asio::io_context& io, coordinator::Coordinator& coordinator, wasm::Compiler compiler,
      const LocalNodeOptions& options, const Clock& clock, Random& random);

  [[nodiscard]] agent::Agent& agent() { return *agent_; }

 private:
  LocalNode(coordinator::Coordinator& coordinator, wasm::Engine engine);

  LocalLink link_;
  wasm::Engine engine_;
  std::unique_ptr<wasm::ModuleCache> modules_;
  std::unique_ptr<agent::Proofs> proofs_;
  agent::Machine machine_;
  std::unique_ptr<agent::Agent> agent_;
};

}  // namespace vcp::daemon
