// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <vector>

#include "assembly/assembly.hpp"
#include "nodes/local_id.hpp"
#include "nodes/node_protocol.hpp"
#include "vcp/base/result.hpp"
#include "vcp/node/agent.hpp"
#include "vcp/node/link.hpp"
#include "vcp/node/machine.hpp"
#include "vcp/node/prove.hpp"
#include "vcp/wasm/cache.hpp"
#include "vcp/wasm/compiler.hpp"
#include "vcp/wasm/engine.hpp"

namespace vcp::daemon {

/// A Link to a coordinator in the same process.
class LocalLink final : public node::Link {
 public:
  LocalLink(server::Assembly& parts, NodeId node)
      : core_(parts.core),
        polls_(parts.consumers.polls),
        live_logs_(parts.services.live_logs),
        node_(std::move(node)) {}

  Async<Result<std::string>> register_node(const node::Registration& registration) override;
  Async<Result<node::HeartbeatReply>> heartbeat(const node::Heartbeat& beat) override;
  Async<Result<std::vector<node::Lease>>> lease(std::uint32_t max,
                                                std::chrono::seconds wait) override;
  Async<Result<std::vector<node::Settlement>>> report(
      std::span<const node::Report> reports) override;
  Async<Result<std::vector<node::FollowedLog>>> share_logs(std::vector<node::LogPart> parts,
                                                           std::chrono::seconds wait) override;
  Async<Result<std::uint64_t>> download(node::WantedContent wanted,
                                        const node::ByteSink& sink) override;
  void interrupt() override;

 private:
  [[nodiscard]] Async<Result<server::ReportResult>> prepare(const node::Report& report);

  const server::Core& core_;
  server::LeasePolls& polls_;
  server::LiveLogs& live_logs_;
  NodeId node_;
};

struct LocalNodeOptions {
  std::uint32_t slots = 0;
  std::uint64_t memory_mb = 0;
  std::uint64_t disk_mb = 0;
  std::uint64_t module_bytes = 0;  ///< maximum size of a module
  std::filesystem::path data_dir;
  std::vector<std::filesystem::path> installed_code = {};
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
  static constexpr std::string_view kId = server::kLocalNodeId;

  [[nodiscard]] static Result<std::unique_ptr<LocalNode>> create(server::Assembly& parts,
                                                                 wasm::Compiler compiler,
                                                                 const LocalNodeOptions& options);

  [[nodiscard]] node::Agent& agent() { return *agent_; }

 private:
  LocalNode(server::Assembly& parts, wasm::Engine engine);

  LocalLink link_;
  wasm::Engine engine_;
  std::unique_ptr<wasm::ModuleCache> modules_;
  std::unique_ptr<node::Proofs> proofs_;
  node::Machine machine_;
  std::unique_ptr<node::Agent> agent_;
};

}  // namespace vcp::daemon
