// SPDX-License-Identifier: Apache-2.0
#include "sweep_paths.hpp"

#include <algorithm>
#include <system_error>
#include <utility>

#include "base/output/warning.hpp"

namespace vcp::cli {

namespace fs = std::filesystem;

SweepPaths::SweepPaths(const CLI::App& app, const std::string& sweep_file)
    : folder_(fs::path(sweep_file).parent_path()) {
  std::error_code ignored;
  // A pipe, such as /dev/stdin, has no folder that paths could be relative to.
  if (!fs::is_regular_file(sweep_file, ignored) || fs::equivalent(folder_, ".", ignored)) {
    folder_.clear();
  }
  for (const CLI::Option* option : app.get_options()) {
    if (option->count() == 0 || option->get_lnames().empty()) continue;
    std::string setting = option->get_lnames().front();
    std::ranges::replace(setting, '-', '_');
    flags_.insert(std::move(setting));
  }
}

std::string SweepPaths::find(const std::string& setting, const std::string& path) {
  if (!is_ambiguous(path)) return path;
  const bool is_flag = flags_.contains(setting);
  const std::string beside = (folder_ / path).string();
  const std::string& expected = is_flag ? path : beside;
  const std::string& other = is_flag ? beside : path;
  std::error_code ignored;
  const auto exists = [&](const std::string& candidate) {
    // A folder must not hide a module of the same name.
    return setting == "program" ? fs::is_regular_file(candidate, ignored)
                                : fs::exists(candidate, ignored);
  };
  if (!exists(other)) return expected;
  const auto warn = [&](const std::string& text) {
    if (warned_.insert(setting).second) print_warning(setting + ": " + text);
  };
  if (!exists(expected)) {
    warn(is_flag ? path + " is not in the current folder, so " + beside + " is used"
                 : beside + " does not exist, so " + path + " in the current folder is used");
    return other;
  }
  // Up to release 0.2.0, paths in flags were relative to the sweep file.
  if (is_flag && !fs::equivalent(expected, other, ignored)) {
    warn(path + " in the current folder is used, not " + beside);
  }
  return expected;
}

std::string SweepPaths::find_program(const std::string& program) {
  const std::string path = find("program", program);
  std::error_code ignored;
  return fs::is_regular_file(path, ignored) ? path : program;
}

void SweepPaths::check_output(const std::string& setting, const std::string& path) const {
  if (!is_ambiguous(path) || flags_.contains(setting)) return;
  print_warning(setting + ": " + path + " is written in the current folder, not in " +
                folder_.string());
}

bool SweepPaths::is_ambiguous(const std::string& path) const {
  return !folder_.empty() && !path.empty() && path != "-" && !path.starts_with('/');
}

}  // namespace vcp::cli
