// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "call/call.hpp"
#include "files/writable_file.hpp"
#include "state_file.hpp"

/// All that a program can observe of its host, except the contents of files. It leaves out the log,
/// and everything that depends on the machine.
namespace vcp::wasm {

/// Room for the longest listings, and for as many of the longest symlinks as a program may add.
inline constexpr std::size_t kMaxHostStateBytes = std::size_t{192} << 20;

struct HostState {
  std::string bytes;
  std::vector<WritableFile*> files;  ///< in the order of their parts in the state
};

[[nodiscard]] HostState save_host(Call& call);

/// Restores untrusted bytes into a call whose tree has just been opened. `parts` are those of the
/// writable files. Returns these files, which still lack their leaves, or fails with `malformed`.
[[nodiscard]] Result<std::vector<WritableFile*>> restore_host(Call& call, std::string_view bytes,
                                                              std::span<const StatePart> parts);

/// Restores only the names and sizes of the files, into a new tree. Returns the index in `parts` of
/// each writable file, or fails with `malformed`.
[[nodiscard]] Result<std::map<const WritableFile*, std::size_t>> restore_tree(
    FileTree& tree, std::string_view bytes, std::span<const StatePart> parts);

}  // namespace vcp::wasm
