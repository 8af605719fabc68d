// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace vcp::api {

/// Notices paths that cannot stand side by side on every file system: the same one twice, two that
/// differ only in case or in their Unicode form, or a file where another one needs a folder.
class PathSet {
 public:
  /// Returns the file or folder that a valid path collides with. If there is none, adds the path
  /// and returns an empty string.
  [[nodiscard]] std::string add(std::string_view path);

 private:
  /// Whole paths by their folded form, in which NUL separates names so that keys sort name by name.
  /// Folders have no entries, because those would take memory quadratic in a path's length.
  std::map<std::string, std::string> paths_;
};

}  // namespace vcp::api
