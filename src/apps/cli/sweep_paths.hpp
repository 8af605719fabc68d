// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <filesystem>
#include <set>
#include <string>

namespace vcp::cli {

/// Resolves the relative paths of a sweep. A path in the sweep file is relative to that file, and a
/// path given as a flag to the current folder. If only the other folder has it, that one is used,
/// with one warning for each setting. Settings are named as in the file, such as `input_folder`.
class SweepPaths {
 public:
  /// Notes which settings were given as flags, so it must be created before the file is read.
  SweepPaths(const CLI::App& app, const std::string& sweep_file);

  /// Returns the path of an input, or where it was expected if it does not exist.
  [[nodiscard]] std::string find(const std::string& setting, const std::string& path);

  /// Returns the path of the program, or the text unchanged if it can only be a module's name or
  /// id.
  [[nodiscard]] std::string find_program(const std::string& program);

  /// Warns if the file names an output that may be expected next to it: outputs are always relative
  /// to the current folder.
  void check_output(const std::string& setting, const std::string& path) const;

 private:
  [[nodiscard]] bool is_ambiguous(const std::string& path) const;

  std::filesystem::path folder_;  ///< of the sweep file; empty if that is the current one
  std::set<std::string> flags_;
  std::set<std::string> warned_;
};

}  // namespace vcp::cli
