// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/wasm/compiler.hpp"
#include "vcp/wasm/engine.hpp"
#include "vcp/wasm/invocation.hpp"

namespace vcp::wasm {

/// What a program is going to ask of the sandbox.
struct SandboxUse {
  std::uint32_t threads = 1;                ///< calls that run at once
  std::vector<Directory> directories = {};  ///< that calls may be given
};

/// Compiles and runs a tiny module, without the cache, while as many threads and descriptors are in
/// use as a node needs. Takes milliseconds. Fails with `unavailable`, the reason and the limit of
/// this process behind it, if there is one. A directory that cannot be opened is only logged.
[[nodiscard]] Result<> test_sandbox(const Engine& engine, const Compiler& compiler,
                                    const SandboxUse& use);

/// Returns how much memory the tasks on that many threads can have together: `wanted_mb`, or less,
/// with a warning in the log, under `ulimit -v` or `ulimit -d`.
[[nodiscard]] std::uint64_t memory_for_tasks_mb(std::uint64_t wanted_mb, std::uint32_t threads);

}  // namespace vcp::wasm
