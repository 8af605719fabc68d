// SPDX-License-Identifier: Apache-2.0
#include "local_node.hpp"

#include <algorithm>

#include "engine/local_content.hpp"
#include "nodes/node_protocol.hpp"
#include "nodes/routes/state_upload.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/cgroup.hpp"
#include "vcp/base/try.hpp"
#include "vcp/node/private_cache.hpp"
#include "vcp/node/wasm_execute.hpp"
#include "vcp/wasm/self_test.hpp"

namespace vcp::daemon {

using model::TaskPtr;

namespace {

const std::stop_token kNeverAbandoned;

constexpr std::size_t kPart = 1 << 20;

node::Settlement to_settlement(const Result<TaskPtr>& settled) {
  return settled ? node::Settlement::accepted : protocol::settlement_of(settled.error().code);
}

/// Reads the files of a report on the thread pool.
class FilesOfReport final : public server::IncomingBytes {
 public:
  FilesOfReport(const server::Core& core, const ByteSource& files) : core_(core), files_(files) {}

  Async<Result<std::string_view>> next() override {
    if (offset_ == files_.size) co_return std::string_view();
    part_.resize(std::min<std::uint64_t>(kPart, files_.size - offset_));
    VCP_CO_TRY_ASSIGN(const auto count,
                      co_await core_.pools.quick.run([&] { return files_.read(offset_, part_); }));
    offset_ += count;
    co_return std::string_view(part_).substr(0, count);
  }

 private:
  const server::Core& core_;
  const ByteSource& files_;
  std::uint64_t offset_ = 0;
  std::string part_;
};

}  // namespace

// --- The link

Async<Result<std::string>> LocalLink::register_node(const node::Registration& registration) {
  server::RegisterNode command{.node = server::to_registration(registration, "default"),
                               .kind = server::RegisterNode::Kind::local,
                               .leaving = registration.leaving};
  VCP_CO_TRY(co_await core_.coordinator.send(std::move(command)));
  co_return node_.value;
}

Async<Result<node::HeartbeatReply>> LocalLink::heartbeat(const node::Heartbeat& beat) {
  co_return co_await server::handle_heartbeat(core_, node_, beat);
}

Async<Result<std::vector<node::Lease>>> LocalLink::lease(std::uint32_t max,
                                                         std::chrono::seconds wait) {
  VCP_CO_TRY_ASSIGN(const auto offers, co_await polls_.lease(node_, max, wait, kNeverAbandoned));
  auto inputs = co_await server::read_inputs(core_, offers);
  std::vector<node::Lease> leases;
  const Time now = core_.clock.now();
  for (std::size_t i = 0; i < offers.size(); ++i) {
    leases.push_back(server::to_lease(offers[i], now, std::move(inputs[i])));
  }
  co_return leases;
}

Async<Result<std::vector<node::Settlement>>> LocalLink::report(
    std::span<const node::Report> reports) {
  std::vector<Result<server::ReportResult>> prepared;
  for (const node::Report& each : reports) {
    auto ready = co_await prepare(each);
    prepared.push_back(std::move(ready));
  }
  const server::ReportResults command{prepared};
  VCP_CO_TRY_ASSIGN(const auto settled, co_await core_.coordinator.send(command));
  std::vector<node::Settlement> settlements;
  std::ranges::transform(settled, std::back_inserter(settlements), to_settlement);
  co_return settlements;
}

Async<Result<std::vector<node::FollowedLog>>> LocalLink::share_logs(
    std::vector<node::LogPart> parts, std::chrono::seconds wait) {
  co_return co_await live_logs_.exchange(node_, std::move(parts), wait, kNeverAbandoned);
}

Async<Result<server::ReportResult>> LocalLink::prepare(const node::Report& report) {
  if (!report.has_bytes()) {
    co_return co_await server::prepare_report(core_, node_, report);
  }
  FilesOfReport bytes(core_, report.file_bytes);
  VCP_CO_TRY_ASSIGN(auto files, co_await rest::receive_state_or_files(core_, node_, report, bytes));
  std::optional<server::ReceivedFiles> received(std::move(files));
  co_return co_await server::prepare_report(core_, node_, report, std::move(received));
}

Async<Result<std::uint64_t>> LocalLink::download(node::WantedContent wanted,
                                                 const node::ByteSink& sink) {
  const Digest& id = wanted.id;
  std::uint64_t offset = wanted.offset;
  VCP_CO_TRY_ASSIGN(const auto kept, co_await server::keep_local(core_, id));
  VCP_CO_TRY(co_await core_.pools.for_content().run(
      [&] { return core_.contents.files().keep_intact(id); }));
  while (true) {
    VCP_CO_TRY_ASSIGN(const auto part, co_await core_.pools.quick.run([&] {
      return core_.contents.files().read(id, offset, kPart);
    }));
    if (part.empty()) co_return offset - wanted.offset;
    VCP_CO_TRY(sink(part));
    offset += part.size();
  }
}

void LocalLink::interrupt() {
  polls_.end_polls_of(node_);
  live_logs_.wake(node_);
}

// --- The node

Result<> check_sandbox(const wasm::CompilerProgram& program, std::uint32_t local_slots) {
  VCP_TRY_ASSIGN(const auto engine, wasm::Engine::create());
  const Result<> tested = wasm::test_sandbox(
      engine, wasm::Compiler(program), {.threads = std::min(local_slots, usable_processors())});
  if (tested) return {};
  if (local_slots > 0) {
    return fail(Code::unavailable,
                tested.error().message + "; set local_slots to 0 to coordinate only");
  }
  spdlog::error("uploads of modules and rechecks of results may fail: {}", tested.error().message);
  return {};
}

LocalNode::LocalNode(server::Assembly& parts, wasm::Engine engine)
    : link_(parts, NodeId{std::string(kId)}), engine_(std::move(engine)) {}

Result<std::unique_ptr<LocalNode>> LocalNode::create(server::Assembly& parts,
                                                     wasm::Compiler compiler,
                                                     const LocalNodeOptions& options) {
  VCP_TRY_ASSIGN(auto engine, wasm::Engine::create());
  std::unique_ptr<LocalNode> node(new LocalNode(parts, std::move(engine)));
  const std::uint64_t disk_bytes = options.disk_mb << 20;
  VCP_TRY_ASSIGN(const auto directory, node::prepare_private_cache(options.data_dir));
  const wasm::CacheOptions compiled{.directory = directory,
                                    .disk_bytes = disk_bytes / 2,
                                    .shape = {.module_bytes = options.module_bytes},
                                    .installed_code = options.installed_code};
  VCP_TRY_ASSIGN(auto modules, wasm::ModuleCache::open(node->engine_, compiler, compiled));
  node->modules_ = std::make_unique<wasm::ModuleCache>(std::move(modules));
  const std::uint32_t cores = node->machine_.cores();
  VCP_TRY_ASSIGN(auto proofs,
                 node::Proofs::open(node->engine_, std::move(compiler),
                                    {.compiled = compiled,
                                     .checked_keys = options.data_dir / "checked-zkeys",
                                     .threads = std::min(options.slots, cores)},
                                    parts.core.random));
  node->proofs_ = std::move(proofs);

  std::uint64_t memory_mb = options.memory_mb;
  if (const std::uint64_t all = node->machine_.memory_mb(); memory_mb > all) {
    memory_mb = all / 2;
    spdlog::warn("local_memory_mb is {}, but this machine has only {} MB; local tasks get {} MB",
                 options.memory_mb, all, memory_mb);
  }
  memory_mb = wasm::memory_for_tasks_mb(memory_mb, std::min(options.slots, cores));

  node::AgentOptions agent_options;
  agent_options.registration = {
      .node_id = std::string(kId),
      .region = "default",
      .node_type = "compute",
      .capabilities = {.bandwidth_mbps = 1'000,
                       .cpu_cores = std::min(cores, 1'024U),
                       .memory_gb = static_cast<double>(memory_mb) / 1024},
      .slots = options.slots,
      .threads = std::min(options.slots, cores),
      .engine = node->engine_.name()};
  agent_options.memory_mb = memory_mb;
  if (options.grace) agent_options.grace = *options.grace;
  agent_options.cache_directory = options.data_dir / "fetched";
  agent_options.cache_bytes = disk_bytes / 2;
  node::Execute execute = [run = node->proofs_->after(node::wasm_execute(
                               node->engine_, *node->modules_, agent_options.cache_directory))](
                              const node::Job& job) -> node::Report {
    if (!job.lease.training) return run(job);
    return {.status = RunStatus::module_invalid,
            .detail = "the coordinator's own node has no data to train with"};
  };
  VCP_TRY_ASSIGN(auto made, node::Agent::create(parts.io, std::move(agent_options), node->link_,
                                                std::move(execute), node->machine_,
                                                parts.core.clock, parts.core.random));
  node->agent_ = std::move(made);
  return node;
}

}  // namespace vcp::daemon
