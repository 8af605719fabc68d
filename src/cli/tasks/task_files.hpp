// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <filesystem>
#include <functional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "api/session.hpp"
#include "submission.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mapped_file.hpp"
#include "vcp/wasm/files.hpp"

/// The local files that are passed to a program.
namespace vcp::cli {

/// Declares `--file`, whose values are passed to map_files().
void declare_files(CLI::App& app, std::vector<std::string>& files);

struct LocalFile {
  std::string path;              ///< the path that the program sees, relative to `/`
  std::filesystem::path source;  ///< the local path
  MappedFile content;
};

/// A callback that resolves a path written by the user to a local path.
using FindPath = std::function<std::string(const std::string&)>;

/// Maps the named files, and all files under the named folders, into memory, sorted by path. A
/// relative path inside the current folder is kept, so that the program finds the file where it
/// would locally. Other paths are reduced to their last component, and `NAME=PATH` renames a file.
/// Fails with `invalid` on a link to a folder, unless the link is itself one of the arguments.
[[nodiscard]] Result<std::vector<LocalFile>> map_files(const std::vector<std::string>& arguments,
                                                       const FindPath& find = std::identity());

/// Returns whether a module is given by its name, and not as a file or an id.
[[nodiscard]] bool is_module_name(const std::string& module);

/// Adds the first argument to `files` if it is a local file and the module was given by name. A
/// named module is usually an interpreter, and that file is its script.
[[nodiscard]] Result<> add_script(Submission& submission, std::vector<LocalFile>& files,
                                  const FindPath& find = std::identity());

/// Returns the local paths of a task's files and of its input.
[[nodiscard]] std::set<std::string> sources_of(std::span<const LocalFile> files,
                                               const std::string& input);

/// Converts the files to the form that the sandbox accepts. `files` must outlive the result.
[[nodiscard]] std::vector<wasm::InputFile> inputs_of(std::span<const LocalFile> files);

/// The limit on the total size of inline files in one submission. Requests are limited to 16 MiB by
/// default, and base64 adds a third.
inline constexpr std::size_t kMaxInlineFilesBytes = std::size_t{8} << 20;

/// Prepares the files for a submission. Small files are sent inline, up to `room` bytes in total.
/// The others are uploaded as blobs unless the server has them. `files` must outlive the result.
[[nodiscard]] Result<std::vector<SentFile>> send_files(Session& session,
                                                       std::span<const LocalFile> files,
                                                       std::size_t room = kMaxInlineFilesBytes);

/// Uploads bytes with this SHA-256 unless the server has them, and returns the blob's id.
[[nodiscard]] Result<std::string> upload_blob(Session& session, std::string_view bytes,
                                              const Digest& digest);

/// Uploads a task's input as a blob.
[[nodiscard]] Result<Input> upload_input(Session& session, std::string_view bytes);

/// Fails with `invalid` if a file's path conflicts with /out, where the program writes.
[[nodiscard]] Result<> check_no_files_in_out(std::span<const LocalFile> files);

/// Returns whether a value of `--file` names this folder of the program, or a file in it.
[[nodiscard]] bool names_folder(const std::string& argument, const std::string& folder);

}  // namespace vcp::cli
