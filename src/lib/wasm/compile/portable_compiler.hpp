// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "vcp/wasm/compiler.hpp"

namespace vcp::wasm {

/// Works like Compiler::compile, but for InstructionSet::portable. The artifact lacks the initial
/// memory, which its loader takes from the module.
[[nodiscard]] Result<std::string> compile_portable(const CompilerProgram& program,
                                                   std::string_view binary);

}  // namespace vcp::wasm
