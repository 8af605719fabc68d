// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <filesystem>
#include <functional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "cli/session.hpp"
#include "cli/submission.hpp"
#include "vcp/base/result.hpp"
#include "vcp/wasm/files.hpp"
#include "vcp/zk/mapped_file.hpp"

/// The files of this machine that a program is given.
namespace vcp::cli {

/// Adds `--file`, whose arguments map_files takes.
void declare_files(CLI::App& app, std::vector<std::string>& files);

struct LocalFile {
  std::string path;              ///< in the program, below `/`
  std::filesystem::path source;  ///< on this machine
  zk::MappedFile content;
};

/// Returns where a path that the user wrote is on this machine.
using FindPath = std::function<std::string(const std::string&)>;

/// Every file named, and every one below the folders named, in the order of their paths. A relative
/// path stays what it is, so that the program finds a file where it would find it if it ran here;
/// of any other the last name counts. `NAME=` before a path gives it another name. A link to a
/// folder that is not named itself is `invalid`.
[[nodiscard]] Result<std::vector<LocalFile>> map_files(const std::vector<std::string>& arguments,
                                                       const FindPath& find = std::identity());

/// Returns the paths on this machine of a task's files and of its input.
[[nodiscard]] std::set<std::string> sources_of(std::span<const LocalFile> files,
                                               const std::string& input);

/// As the sandbox takes them, while they live.
[[nodiscard]] std::vector<wasm::InputFile> inputs_of(std::span<const LocalFile> files);

/// Of all files that go with one submission: a request may have 16 MiB by default, and base64 takes
/// a third more.
inline constexpr std::size_t kMaxInlineFilesBytes = std::size_t{8} << 20;

/// The files as a submission names them, while they live. Small ones go with it, as far as there is
/// room for them; the others are uploaded, unless they are there already.
[[nodiscard]] Result<std::vector<SentFile>> send_files(Session& session,
                                                       std::span<const LocalFile> files,
                                                       std::size_t room = kMaxInlineFilesBytes);

/// `invalid` if one of them is where the program writes.
[[nodiscard]] Result<> leave_room_for_out(std::span<const LocalFile> files);

}  // namespace vcp::cli
