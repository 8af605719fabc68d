// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <expected>
#include <string>

#include "files/file_tree.hpp"
#include "functions.hpp"

/// Access to the program's FileTree from the preview 1 functions.
namespace vcp::wasm::wasi {

/// The bits of `oflags`.
inline constexpr uint32_t kCreate = 1;
inline constexpr uint32_t kDirectory = 2;
inline constexpr uint32_t kExclusive = 4;
inline constexpr uint32_t kTruncate = 8;

/// Opens a directory in the tree with full rights. `name` is set only for a preopened directory.
[[nodiscard]] OpenDirectory open_directory(TreeNodePtr node, std::string name = {});

/// Resolves the program's path relative to `fd`. Fails with `read_only` if `fd` is a host
/// directory.
[[nodiscard]] std::expected<FileTree::Place, Errno> find_in_tree(Call& call, uint32_t fd,
                                                                 FileTree::LastLink last_link,
                                                                 uint32_t pointer, uint32_t size);

/// Converts `lookupflags` to the rule for a symlink at the end of a path.
[[nodiscard]] constexpr FileTree::LastLink last_link(uint32_t lookup) {
  return (lookup & kFollowLinks) != 0 ? FileTree::LastLink::follow : FileTree::LastLink::keep;
}

/// The options passed to path_open.
struct OpenOptions {
  uint32_t flags;
  uint64_t rights;
  uint32_t state;  ///< `fdflags`
};

/// Opens the entry at `place`, which was resolved relative to `fd`. Creates a file if requested.
[[nodiscard]] std::expected<ProgramDescriptor, Errno> open_in_tree(Call& call, uint32_t fd,
                                                                   const FileTree::Place& place,
                                                                   const OpenOptions& how);

[[nodiscard]] std::expected<std::string, Errno> link_target_in_tree(Call& call, uint32_t fd,
                                                                    uint32_t pointer,
                                                                    uint32_t size);

/// Returns the tree for modification, after setting its time to the program's clock.
[[nodiscard]] FileTree& mutable_tree(Call& call);

/// Stops the call after a file operation in the tree has failed, because the output limit was
/// exceeded, or the host's disk is too small or has failed.
void stop_on_file_error(Call& call, const Error& error);

}  // namespace vcp::wasm::wasi
