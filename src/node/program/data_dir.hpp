// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"

namespace vcp::node {

/// The data directory of the systemd service.
inline constexpr std::string_view kServiceDataDir = "/var/lib/vcp-node";

/// The names of all that a node keeps in its data directory.
inline const std::initializer_list<std::string_view> kDataDirEntries{
    "activity.json", "authority", "checked-zkeys", "compiled",   "content",
    "lock",          "machine",   "node.id",       "node.token", "registration.nonce"};

/// Returns true if `c` is allowed in node ids and in the names of training data.
[[nodiscard]] bool is_id_character(char c);

/// Returns the host name, replacing any characters that are not allowed in a node id.
[[nodiscard]] std::string default_node_id();

/// Returns the name under which a node in `directory` first registers, if it was given none.
[[nodiscard]] std::string default_node_id(const std::filesystem::path& directory);

/// Returns the per-user directory for a node's token and caches. It is named after `node_id`. If
/// `node_id` is empty, it is the one that this machine used before, even under another host name.
[[nodiscard]] Result<std::filesystem::path> default_data_dir(const std::string& node_id);

/// Makes `default_data_dir` find this directory again after the host has been renamed.
[[nodiscard]] Result<> mark_as_this_machines(const std::filesystem::path& directory);

/// Creates the directory and locks it until this process exits. Fails with `conflict` if another
/// process holds the lock.
[[nodiscard]] Result<> lock_data_dir(const std::filesystem::path& directory);

/// Returns true if a process has locked the directory.
[[nodiscard]] bool is_locked(const std::filesystem::path& directory);

/// Locks and returns the data directory for these settings, either of which may be empty. A node
/// that `can_join` with a token takes the directory of another host name only if that records no
/// host, and is the only one.
[[nodiscard]] Result<std::filesystem::path> lock_node_dir(const std::string& data_dir,
                                                          const std::string& node_id,
                                                          bool can_join);

}  // namespace vcp::node
