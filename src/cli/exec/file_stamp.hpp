// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/stat.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace vcp::cli::exec {

/// The parts of a file's status that show whether it has changed. No program can set `changed`.
struct FileStamp {
  using Moment = std::chrono::sys_time<std::chrono::nanoseconds>;

  dev_t device = 0;
  ino_t inode = 0;
  mode_t mode = 0;
  std::uint64_t size = 0;
  Moment modified;
  Moment changed;

  /// Follows links. A broken link gives its own stamp.
  [[nodiscard]] static std::optional<FileStamp> of(const std::string& path);
  [[nodiscard]] static std::optional<FileStamp> of(int descriptor);

  [[nodiscard]] bool is_file() const { return S_ISREG(mode); }
  [[nodiscard]] bool is_folder() const { return S_ISDIR(mode); }
  [[nodiscard]] bool is_same_file(const std::optional<FileStamp>& other) const {
    return other && device == other->device && inode == other->inode;
  }

  /// Returns whether the last change was so long before `moment` that a later one must get another
  /// stamp, even where times are rounded to two seconds.
  [[nodiscard]] bool was_settled_at(Moment moment) const {
    return changed + std::chrono::seconds(3) < moment;
  }

  [[nodiscard]] std::string text() const;

  friend bool operator==(const FileStamp&, const FileStamp&) = default;
};

[[nodiscard]] bool is_link(const std::string& path);

/// Resolves the links in the part of a path that exists. Returns "" if that fails.
[[nodiscard]] std::string real_path(const std::string& path);

}  // namespace vcp::cli::exec
