// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "file_stamp.hpp"
#include "path_rules.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli::exec {

/// The values of the flags that widen what is sent and what may be written.
struct PathOptions {
  std::vector<std::string> files;
  std::vector<std::string> reads;
  std::vector<std::string> writes;
};

/// The local paths that concern a call, as they were when it began. The command line alone decides
/// which of them are sent.
struct Snapshot {
  struct Entry {
    std::string source;  ///< the local path, which differs from the key for --file NAME=PATH
    FileStamp stamp;
    bool is_sent = false;         ///< For a folder, only its name is sent.
    bool is_complete = false;     ///< All that this folder contained has an entry.
    std::string obstacle = {};    ///< why a file that the guess included is not sent
    bool failed_to_send = false;  ///< It was chosen for sending, but reading or uploading failed.
  };

  PathRules rules;
  FileStamp::Moment taken_at = std::chrono::system_clock::now();
  std::map<std::string, Entry> entries = {};  ///< by the path that the program uses
  /// The real places of the entries that are links to folders.
  std::map<std::string, std::string> linked_folders = {};

  [[nodiscard]] const Entry* find(const std::string& path) const;
  [[nodiscard]] bool is_sent(const std::string& path) const;

  /// Returns where a path really was when the call began, if it is behind a linked folder.
  /// Returns any other path as it is.
  [[nodiscard]] std::string place_of(const std::string& path) const;
};

[[nodiscard]] Result<Snapshot> take_snapshot(const std::vector<std::string>& arguments,
                                             const PathOptions& options);

/// Returns the names in a folder, except those of files that vcp is still writing.
[[nodiscard]] Result<std::vector<std::string>> names_in(const std::string& folder);

}  // namespace vcp::cli::exec
