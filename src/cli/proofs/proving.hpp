// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "commands/command.hpp"
#include "vcp/wasm/compiler.hpp"

namespace vcp::cli {

/// Declares `vcp proofs witness` and `vcp proofs prove`.
void add_proving(CLI::App& proofs, Commands& commands, const wasm::CompilerProgram& compiler);

/// Returns whether `zkey` can prove the witness that `calculator` computes for `inputs`, which
/// shows that both files belong to the same circuit. Fails if the witness cannot be computed.
[[nodiscard]] Result<bool> can_prove(const std::string& calculator, const std::string& zkey,
                                     std::string_view inputs);

}  // namespace vcp::cli
