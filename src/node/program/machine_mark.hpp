// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

/// Tells the machine on which a node joined from others that see the same files, because they share
/// its home directory or have a copy of its disk. This prevents accidents, and not theft.
namespace vcp::node {

/// The file in which `vcp-node join` keeps the result of `mark_of_this_machine`.
inline constexpr std::string_view kMachineMarkFile = "joined-on";

/// Returns a hash of /etc/machine-id, because the id itself is confidential.
[[nodiscard]] std::string hash_of_machine_id();

/// Returns whether /etc/machine-id names this machine. In containers, it is often empty.
[[nodiscard]] bool has_machine_id();

/// Returns a line each for the machine id, the host name and every network card.
[[nodiscard]] std::string mark_of_this_machine();

/// Returns a line for every network card.
[[nodiscard]] std::string mark_of_cards();

/// Returns whether the file and this machine both have network cards, but none in common.
[[nodiscard]] bool names_only_other_cards(const std::filesystem::path& file);

/// Returns whether the folder has the mark of another machine. A machine is the same if it has the
/// same id and one of the same network cards. Without cards to compare, the host name decides.
[[nodiscard]] bool is_marked_by_another_machine(const std::filesystem::path& folder);

}  // namespace vcp::node
