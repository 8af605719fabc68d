// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/wasm/compiler.hpp"

// Machine code that is installed with a program, so that the program need not compile it. Whoever
// can write it could also replace the program, so it is trusted as far as the program is.
// ModuleCache loads it, and docs/internals/sandbox.md describes the files.
namespace vcp::wasm {

/// The name of the folder of installed code that lies beside a program.
inline constexpr std::string_view kCodeFolderName = "vcp-machine-code";

/// Returns the folders to search: `configured`, unless it is empty, and then those that follow from
/// the running program's location. They need not exist. Logs a warning if `configured` is unusable.
[[nodiscard]] std::vector<std::filesystem::path> installed_code_folders(
    const std::filesystem::path& configured = {});

/// Compiles a module for all common processors of this architecture, and returns the file that it
/// has written to `folder`. Creates the folder if necessary. Every user can read what is created.
[[nodiscard]] Result<std::filesystem::path> install_code(const CompilerProgram& compiler,
                                                         std::string_view binary,
                                                         const std::filesystem::path& folder);

/// Copies the code in a folder, if that exists. Fails if another user could have written the code.
[[nodiscard]] Result<> copy_installed_code(const std::filesystem::path& from,
                                           const std::filesystem::path& to);

}  // namespace vcp::wasm
