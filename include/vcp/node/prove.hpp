// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <filesystem>
#include <list>
#include <memory>

#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/node/execute.hpp"
#include "vcp/wasm/cache.hpp"
#include "vcp/wasm/compiler.hpp"
#include "vcp/wasm/engine.hpp"
#include "vcp/zk/prover.hpp"

namespace vcp::node {

/// Creates the proofs that leases require: computes a witness from the task's
/// input in the sandbox, within the task's limits, and proves it. The time
/// limit covers the run, the witness and the proof together. Thread-safe.
class Proofs {
 public:
  struct Options {
    /// The cache for compiled witness generators. If another cache uses the same directory, the
    /// size limit applies to both together.
    wasm::CacheOptions compiled = {};
    std::filesystem::path checked_keys = {};  ///< records which keys passed the checks
    unsigned threads = 1;  ///< the node's thread count, divided among concurrent proofs
  };

  /// Creates an instance. Arguments passed by reference must outlive it. Fails like
  /// wasm::ModuleCache::open.
  [[nodiscard]] static Result<std::unique_ptr<Proofs>> open(wasm::Engine& engine,
                                                            wasm::Compiler compiler,
                                                            Options options, Random& random);

  /// Returns a function that calls `run` and then proves the result if the lease requires it. A
  /// zk_proof task skips `run`. The returned function must not outlive this object.
  [[nodiscard]] Execute after(Execute run);

 private:
  using ProverPtr = std::shared_ptr<const zk::Prover>;

  Proofs(wasm::ModuleCache generators, Options options, Random& random)
      : generators_(std::move(generators)), options_(std::move(options)), random_(random) {}

  [[nodiscard]] Report prove(const Job& job, Report report);
  [[nodiscard]] ProverPtr open_prover(const Digest& id);
  [[nodiscard]] Result<ProverPtr> prover(const Digest& id, const SharedBytes& zkey);

  wasm::ModuleCache generators_;
  const Options options_;
  Random& random_;
  std::atomic<unsigned> running_{0};

  Mutex opening_;  // acquired before mutex_
  Mutex mutex_;
  std::list<ProverPtr> provers_ VCP_GUARDED_BY(mutex_);  // most recently used first
};

}  // namespace vcp::node
