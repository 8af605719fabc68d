// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <filesystem>
#include <set>
#include <string>

namespace vcp::cli {

/// Resolves the relative paths of a sweep. A path in the sweep file is relative to that file, and a
/// path in a flag is relative to the current folder. If the file exists only in the other location,
/// it is used with one warning per setting. Settings use the file's names, such as `input_folder`.
class SweepPaths {
 public:
  /// Notes which settings were given as flags, so it must be created before the file is read.
  SweepPaths(const CLI::App& app, const std::string& sweep_file);

  /// Returns the path of an input, or where it was expected if it does not exist.
  [[nodiscard]] std::string find(const std::string& setting, const std::string& path);

  /// Returns the program's path, or the text unchanged if it can only be a module name or id.
  [[nodiscard]] std::string find_program(const std::string& program);

  /// Warns if the user may expect an output next to the sweep file. Outputs are always relative to
  /// the current folder.
  void check_output(const std::string& setting, const std::string& path) const;

 private:
  [[nodiscard]] bool is_ambiguous(const std::string& path) const;

  std::filesystem::path folder_;  ///< the sweep file's folder; empty if it is the current folder
  std::set<std::string> flags_;
  std::set<std::string> warned_;
};

}  // namespace vcp::cli
