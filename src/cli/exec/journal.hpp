// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"

/// The record in which a program from vcp-build says what it looked for. docs/reference/exec.md has
/// the format, and clients/toolchain/linux/journal.h writes it.
namespace vcp::cli::exec {

/// A module that can write a journal has an export of this name.
inline constexpr std::string_view kJournalExport = "vcp_journal_1";
/// One that also has this export understands the settings X and O.
inline constexpr std::string_view kExtendedJournalExport = "vcp_journal_2";

struct Access {
  enum class Kind : char {
    looked_at = 'R',
    overwrote = 'W',  ///< without learning whether a file was there
    listed = 'L',
    used_tree = 'T',  ///< reached all that is below the path under another name
    read_link = 'K',
  };
  Kind kind;
  std::string path;  ///< absolute, but otherwise as the program spelled it
};

struct Journal {
  std::vector<Access> accesses;
  std::vector<std::string> missed_variables;
  std::vector<std::string> missed_libraries;  ///< absolute, or relative to the module's folder
  std::vector<std::string> missed_symbols;
  // The paths in these three sets are absolute and normal.
  std::set<std::string> deleted;
  std::set<std::string> made_folders;
  std::set<std::string> made_links;
  bool wants_input = false;  ///< The program stopped, because its input was withheld.
  std::optional<std::uint64_t> input_position;
  std::optional<std::uint64_t> output_position;
  bool failed_to_seek = false;  ///< in standard output
};

/// Parses an untrusted journal.
[[nodiscard]] Result<Journal> parse_journal(std::string_view bytes);

}  // namespace vcp::cli::exec
