// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <stop_token>

#include "tasks/verification.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/node/execute.hpp"
#include "vcp/node/prove.hpp"
#include "vcp/scheduler/scheduler.hpp"
#include "vcp/store/content.hpp"
#include "vcp/wasm/cache.hpp"
#include "vcp/wasm/compiler.hpp"
#include "vcp/wasm/engine.hpp"

namespace vcp::daemon {

/// Reruns tasks in this process exactly as a node would: to recheck a result, to act as a referee,
/// or to confirm that a proof cannot be created. Thread-safe.
class Recheck {
 public:
  /// Creates an instance that caches compiled modules as `compiled` says. `files` must outlive the
  /// result.
  [[nodiscard]] static Result<std::unique_ptr<Recheck>> create(wasm::Compiler compiler,
                                                               const wasm::CacheOptions& compiled,
                                                               const store::ContentStore& files);

  /// See wasm::Engine::name.
  [[nodiscard]] const std::string& engine() const { return engine_.name(); }

  [[nodiscard]] Result<server::OwnRun> run(const model::Task& task, std::uint32_t rank,
                                           const std::stop_token& stop) const;

 private:
  Recheck(wasm::Engine engine, const store::ContentStore& files);

  [[nodiscard]] Result<node::Report> execute(const model::TaskSpec& spec, const node::Lease& lease,
                                             const std::stop_token& stop) const;

  wasm::Engine engine_;
  const store::ContentStore& files_;
  SystemRandom random_;
  std::unique_ptr<wasm::ModuleCache> modules_;
  std::unique_ptr<node::Proofs> proofs_;
  node::Execute execute_;
  node::Execute execute_and_prove_;
};

}  // namespace vcp::daemon
