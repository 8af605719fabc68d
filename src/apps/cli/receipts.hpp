// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>

#include "cli/command.hpp"
#include "vcp/wasm/compiler.hpp"

namespace vcp::cli {

// Each declares one verb of `vcp receipts` in `group` and adds what it does to `commands`.
void add_receipts_verify(CLI::App& group, Commands& commands);
void add_receipts_monitor(CLI::App& group, Commands& commands);
void add_receipts_replay(CLI::App& group, Commands& commands,
                         const wasm::CompilerProgram& compiler);

}  // namespace vcp::cli
