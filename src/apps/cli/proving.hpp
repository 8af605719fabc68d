// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "cli/command.hpp"
#include "vcp/wasm/compiler.hpp"

namespace vcp::cli {

/// The verbs of `vcp proofs` that make witnesses and proofs.
void add_proving(CLI::App& proofs, Commands& commands, const wasm::CompilerProgram& compiler);

/// Whether the witness that a calculator computes for `inputs` can be proved with the key, which
/// shows that the two files are of one circuit. Fails if there is no witness to try.
[[nodiscard]] Result<bool> can_prove(const std::string& calculator, const std::string& zkey,
                                     std::string_view inputs);

}  // namespace vcp::cli
