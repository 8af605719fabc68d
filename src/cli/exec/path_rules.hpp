// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

/// The paths that a command line names, and those that its result may write. Nothing here reads the
/// disk. A path is absolute and normal, without a slash at its end, unless a comment says
/// otherwise.
namespace vcp::cli::exec {

/// Returns the path that any text names when it is used in `folder`, ignoring links.
[[nodiscard]] std::string path_in(const std::string& folder, std::string_view text);

/// Returns the containing folder. The root contains itself.
[[nodiscard]] std::string parent_of(const std::string& path);

[[nodiscard]] std::string with_slash(const std::string& folder);

/// Returns whether `path` is inside `folder`, and not that folder itself.
[[nodiscard]] bool is_below(const std::string& path, const std::string& folder);

/// Returns whether the way from `folder` to `path` has a name that begins with a dot.
[[nodiscard]] bool is_hidden(const std::string& path, const std::string& folder);

/// Returns the pattern that matches exactly this text.
[[nodiscard]] std::string literal_pattern(std::string_view text);

/// Returns whether a pattern also matches the contents of the folders that it matches.
[[nodiscard]] bool includes_contents(const std::string& pattern);

class PathRules {
 public:
  /// `writes` are the values of --writes, as the user typed them.
  PathRules(std::string folder, const std::vector<std::string>& arguments,
            const std::vector<std::string>& writes);

  [[nodiscard]] const std::string& folder() const { return folder_; }
  [[nodiscard]] const std::set<std::string>& named() const { return named_; }
  [[nodiscard]] const std::vector<std::string>& patterns() const { return patterns_; }

  /// Returns whether the path is NAME or NAME.* for a named path.
  [[nodiscard]] bool is_named_or_neighbour(const std::string& path) const;

  [[nodiscard]] bool may_write(const std::string& path) const;

  /// Returns whether the path may be written, or leads to one that may.
  [[nodiscard]] bool may_make_folder(const std::string& path) const;

  /// Returns the rules that remain without the arguments, and so follow from --writes alone.
  [[nodiscard]] PathRules without_names() const;

  /// Returns the path as a user would type it in the working folder.
  [[nodiscard]] std::string shown(const std::string& path) const;

 private:
  void add_name(std::string_view text);

  std::string folder_;
  std::set<std::string> named_;
  std::vector<std::string> patterns_;
};

}  // namespace vcp::cli::exec
