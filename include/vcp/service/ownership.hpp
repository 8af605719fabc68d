// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <initializer_list>
#include <string_view>

#include "vcp/base/result.hpp"

namespace vcp::ownership {

/// Prepares this process for work in a data directory. Call it before the directory is used and
/// before any thread is started, because only later threads inherit its effect.
///
/// If root runs the program on another user's directory, root-owned files at and below the names in
/// `needed` and `occasional` are transferred to that user. From then on, the process creates files
/// as that user and can write only where that user can. It can still read everything that root can
/// read, and still connects to a database as root.
///
/// `needed` names the entries of the directory that the program works with. If the user cannot use
/// one of them, or something below one, the error names the file, its owner and the command that
/// repairs it. If the directory does not exist, this only checks that it can be created.
[[nodiscard]] Result<> enter_data_dir(const std::filesystem::path& directory,
                                      std::initializer_list<std::string_view> needed,
                                      std::initializer_list<std::string_view> occasional = {});

}  // namespace vcp::ownership
