// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "vcp/base/hash.hpp"

/// The list of files that runs have written into a result folder. It has one line of JSON per
/// file: `{"path":"0/model.json","sha256":"sha256:…"}`.
namespace vcp::cli {

inline constexpr std::string_view kResultRecordName = ".vcp-results";

/// The size limit of a record, enough for a few million files.
inline constexpr std::size_t kMaxResultRecordBytes = std::size_t{512} << 20;

struct ResultRecord {
  /// The hashes recorded for each path. An interrupted run leaves both the old and the new hash.
  std::map<std::string, std::set<Digest>> files;
  bool is_damaged = false;  ///< some lines were ignored
};

/// Parses an untrusted record. Every path in the result stays inside the folder.
[[nodiscard]] ResultRecord parse_result_record(std::string_view text);

/// Returns the line for one file, with its line break.
[[nodiscard]] std::string result_record_line(const std::string& path, const Digest& content);

/// Returns why a result cannot have this path, or "" if it can. Unlike path_problem(), allows a
/// maximum-length path to be prefixed with the folder of a set's task.
[[nodiscard]] std::string_view result_path_flaw(std::string_view path);

}  // namespace vcp::cli
