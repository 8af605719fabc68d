// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "rewrite/rewrite.hpp"
#include "vcp/base/result.hpp"
#include "wasmtime_api.hpp"

namespace vcp::wasm {

/// The output of the compiler process: machine code, preceded by what the host needs to run it. The
/// format may change freely, because cached artifacts are filed under the engine's name.
struct Artifact {
  std::uint64_t instantiation_gas = 0;
  std::string_view offsets;  ///< the encoding of an OffsetMap
  std::vector<MemoryPiece> initial_memory;
  std::string_view machine_code;
};

/// Returns the part of an artifact that precedes the machine code.
[[nodiscard]] std::string artifact_header(const RewrittenModule& module);

/// Splits an artifact into its parts, which point into `bytes`. Fails with `internal`.
[[nodiscard]] Result<Artifact> read_artifact(std::string_view bytes);

/// Fails with `internal` if the code was compiled for a different engine.
[[nodiscard]] Result<ModulePtr> load_machine_code(wasm_engine_t& engine, std::string_view code);

}  // namespace vcp::wasm
