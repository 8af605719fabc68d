// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "id_kinds.hpp"
#include "session.hpp"
#include "vcp/wasm/compiler.hpp"

namespace vcp::cli {

/// Returns the id of this kind that begins with `typed`. Fails unless exactly one id matches.
[[nodiscard]] Result<std::string> find_id(Session& session, const IdKind& kind,
                                          const std::string& typed);

/// Expands the id arguments of `verb`: replaces id prefixes, and the files and names of modules,
/// with full ids.
[[nodiscard]] Result<> complete_ids(Session& session, CLI::App& verb,
                                    const wasm::CompilerProgram& compiler);

}  // namespace vcp::cli
