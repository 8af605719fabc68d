// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>

#include "commands/command.hpp"
#include "vcp/wasm/compiler.hpp"

namespace vcp::cli {

// Each function declares a subcommand of `vcp receipts` and adds its handler to `commands`.
void add_receipts_verify(CLI::App& group, Commands& commands);
void add_receipts_monitor(CLI::App& group, Commands& commands);
void add_receipts_replay(CLI::App& group, Commands& commands,
                         const wasm::CompilerProgram& compiler);

}  // namespace vcp::cli
