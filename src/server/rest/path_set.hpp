// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace vcp::rest {

/// A set that detects paths which would collide on some file system: duplicates, paths that differ
/// only in case or Unicode normalization, and a file where another path needs a folder.
class PathSet {
 public:
  /// Returns the file or folder that a valid path collides with. If there is none, adds the path
  /// and returns an empty string.
  [[nodiscard]] std::string add(std::string_view path);

 private:
  /// Full paths, keyed by their case-folded form with NUL as the separator, so that keys sort
  /// component by component. Folders have no entries, because those would take memory quadratic in
  /// a path's length.
  std::map<std::string, std::string> paths_;
};

}  // namespace vcp::rest
