// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/wasm/compiler.hpp"
#include "vcp/wasm/engine.hpp"
#include "vcp/wasm/invocation.hpp"

namespace vcp::wasm {

/// The load that a program will put on the sandbox.
struct SandboxUse {
  std::uint32_t threads = 1;                ///< number of concurrent calls
  std::vector<Directory> directories = {};  ///< host directories that calls may be given
};

/// Compiles and runs a tiny module, bypassing the cache, while holding as many threads and
/// descriptors as a node needs. Takes milliseconds. Fails with `unavailable`, giving the reason and
/// any process limit that caused it. A directory that cannot be opened is only logged.
[[nodiscard]] Result<> test_sandbox(const Engine& engine, const Compiler& compiler,
                                    const SandboxUse& use);

/// Returns the total memory available to tasks that run on `threads` threads. This is `wanted_mb`
/// unless `ulimit -v` or `ulimit -d` allows less, in which case a warning is logged.
[[nodiscard]] std::uint64_t memory_for_tasks_mb(std::uint64_t wanted_mb, std::uint32_t threads);

}  // namespace vcp::wasm
