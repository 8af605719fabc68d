// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include "artifact.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"

// One file of installed machine code: a checksum, the engine's name, and an artifact.
namespace vcp::wasm {

inline constexpr std::string_view kCodeFileExtension = ".code";

[[nodiscard]] std::filesystem::path code_file_path(const std::filesystem::path& folder,
                                                   const Digest& module);

[[nodiscard]] std::string encode_code_file(const Digest& module, std::string_view engine,
                                           std::string_view artifact);

/// Returns the artifact, which points into `bytes`. Fails unless the file is intact and was made
/// for this module and engine.
[[nodiscard]] Result<Artifact> decode_code_file(std::string_view bytes, const Digest& module,
                                                std::string_view engine);

/// Returns a copy of the file's bytes, which cannot change after they have been checked. Fails with
/// `forbidden` if a user who cannot write this program could have written them.
[[nodiscard]] Result<std::string> read_code_file(const std::filesystem::path& path);

/// Replaces the file atomically. Whatever the umask, all users can read the file and the folders
/// that are created for it, and only their owner can write them.
[[nodiscard]] Result<> write_code_file(const std::filesystem::path& path, std::string_view bytes);

}  // namespace vcp::wasm
