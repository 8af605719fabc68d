// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "command.hpp"

namespace vcp::cli {

/// Declares `vcp run`, which runs a program locally in the same sandbox that nodes use.
void add_run(CLI::App& app, Commands& commands, const wasm::CompilerProgram& compiler);

}  // namespace vcp::cli
