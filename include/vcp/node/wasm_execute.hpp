// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <filesystem>
#include <string_view>

#include "vcp/base/result.hpp"
#include "vcp/model/task.hpp"
#include "vcp/node/execute.hpp"
#include "vcp/wasm/cache.hpp"
#include "vcp/wasm/engine.hpp"

namespace vcp::node {

/// Returns the seed for all of a program's randomness, which is the same on every node that runs
/// the same rank of a task. It is the SHA-256 of "<source>/<rank>", where the source is the task's
/// seed in decimal, or the task's id if it has no seed.
[[nodiscard]] std::array<std::uint8_t, 32> program_seed(std::string_view source,
                                                        std::uint32_t rank = 0);

/// Returns a function that runs tasks in the sandbox. The engine and the cache must outlive it.
/// `storage` is a directory for the files that programs write and for their states; they are
/// deleted when the report is destroyed.
///
/// Programs in a gang also get VCP_RANK and VCP_SIZE in their environment.
[[nodiscard]] Execute wasm_execute(const wasm::Engine& engine, wasm::ModuleCache& modules,
                                   std::filesystem::path storage);

/// Returns the result of a report from wasm_execute() for `lease`, with the hashes of its output
/// and files but without their content. Fails on read errors.
[[nodiscard]] Result<model::TaskResult> hashed_result(const Lease& lease, const Report& report);

}  // namespace vcp::node
