// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "vcp/base/hash.hpp"

/// The list of files that runs have written into a folder of results. It has one line of JSON for
/// each file: `{"path":"0/model.json","sha256":"sha256:…"}`.
namespace vcp::cli {

inline constexpr std::string_view kResultRecordName = ".vcp-results";

/// Enough for some millions of files.
inline constexpr std::size_t kMaxResultRecordBytes = std::size_t{512} << 20;

struct ResultRecord {
  /// The contents that each path was given. An interrupted run leaves the old and the new one.
  std::map<std::string, std::set<Digest>> files;
  bool is_damaged = false;  ///< some lines were ignored
};

/// Reads a record that anyone may have changed. Every path in the result stays below the folder.
[[nodiscard]] ResultRecord parse_result_record(std::string_view text);

/// Returns the line for one file, with its line break.
[[nodiscard]] std::string result_record_line(const std::string& path, const Digest& content);

/// Says why a result cannot have this path, as path_flaw() does. The folder of a set's task may
/// come before a path of the greatest length.
[[nodiscard]] std::string_view result_path_flaw(std::string_view path);

}  // namespace vcp::cli
