// SPDX-License-Identifier: Apache-2.0
#include "vcp/config/paths.hpp"

#include <pwd.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include "passwords.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/try.hpp"

namespace vcp {
namespace {

namespace fs = std::filesystem;
using Marks = std::initializer_list<std::string_view>;

bool path_exists(const fs::path& path) {
  std::error_code ignored;
  return fs::exists(fs::symlink_status(path, ignored));
}

std::string in_full(const fs::path& path) {
  std::error_code error;
  const fs::path full = fs::absolute(path, error);
  return error ? path.string() : full.string();
}

Result<std::string> own_home() {
  const char* const home = std::getenv("HOME");
  if (home != nullptr && *home == '/') return home;
  if (const passwd* const user = ::getpwuid(::geteuid())) return user->pw_dir;
  return fail(Code::invalid, "HOME is not set, so write the path in full");
}

bool has_mark(const fs::path& directory, Marks marks) {
  return std::ranges::any_of(
      marks, [&directory](std::string_view mark) { return path_exists(directory / mark); });
}

/// Returns whether the program would begin anew in a directory that nobody has prepared for it. One
/// that cannot be read does not count, since using it fails with a better message.
bool is_unprepared(const fs::path& directory, Marks marks) {
  std::error_code error;
  const bool is_empty = fs::is_empty(directory, error);
  if (error) return error == std::errc::no_such_file_or_directory;
  return !is_empty && !has_mark(directory, marks);
}

/// Returns why nobody would want a directory of this name to be created, or "".
std::string_view flaw_of_new_name(const std::string& path) {
  if (trim<is_white_space>(path).size() != path.size()) return "begins or ends with white space";
  if (path.contains("://")) return "is a URL, not a path";
  if (path.starts_with('~')) return "begins with ~, but names no user of this machine";
  if (path.starts_with('$') || path.contains("/$")) {
    return "contains a variable, and only $HOME at the beginning is replaced";
  }
  return {};
}

/// Returns the folder of the settings file, or nothing if there is none or a flag has overridden
/// it.
fs::path folder_of_settings(const CLI::App& app) {
  const CLI::Option* const config = app.get_option_no_throw("--config");
  const auto& flags = app.parse_order();
  const bool is_flag = std::ranges::find(flags, app.get_option("--data-dir")) != flags.end();
  if (is_flag || config == nullptr || config->count() == 0) return {};
  return fs::path(in_full(config->as<std::string>())).parent_path();
}

}  // namespace

Result<std::string> expand_home(const std::string& path) {
  const std::string first = path.substr(0, path.find('/'));
  const bool is_own = first == "~" || first == "$HOME" || first == "${HOME}";
  if ((!is_own && !first.starts_with('~')) || path_exists(path)) return path;
  const std::string rest = path.substr(first.size());
  if (is_own) {
    VCP_TRY_ASSIGN(const std::string home, own_home());
    return home + rest;
  }
  // As in a shell, ~notes.txt is the name of a file unless it is that of a user.
  const passwd* const user = ::getpwnam(first.c_str() + 1);
  return user == nullptr ? path : user->pw_dir + rest;
}

Result<DataDirChoice> choose_data_dir(const CLI::App& app, const std::string& given, Marks marks) {
  const std::string subject = "data_dir: '" + without_password(given) + "' ";
  const Result<std::string> expanded = expand_home(given);
  if (!expanded) return fail(Code::invalid, "data_dir: " + expanded.error().message);
  const std::string& path = *expanded;
  if (path.empty()) return fail(Code::invalid, subject + "is empty");
  if (const std::string_view flaw = flaw_of_new_name(path); !flaw.empty() && !path_exists(path)) {
    // A URL names a database or a bucket, in which the data may be.
    const auto risk = path.contains("://") ? DataDirRisk::data_elsewhere : DataDirRisk::odd_name;
    return DataDirChoice{.path = path, .warning = subject + std::string(flaw), .risk = risk};
  }
  const std::string first = given.substr(0, given.find('/'));
  if (path != given) {
    if (!is_unprepared(path, marks)) return DataDirChoice{.path = path};
    return DataDirChoice{
        .path = path,
        .warning = subject + "means " + path + ", which has no data yet. Up to 0.3.0, it meant a " +
                   "folder named " + first + " in the working directory: if you have data in " +
                   "one, set data_dir to its full path. Otherwise, set data_dir to " + path +
                   ", or make that an empty directory",
        .risk = DataDirRisk::data_elsewhere};
  }
  if (first.starts_with('~') || first.starts_with('$')) {
    return DataDirChoice{.path = path,
                         .warning = subject + "is taken as " + in_full(path) +
                                    ", because that exists. A start from another directory will " +
                                    "not find it, so set data_dir to this full path"};
  }
  const fs::path folder = folder_of_settings(app);
  if (path.starts_with('/') || folder.empty() || !is_unprepared(path, marks)) {
    return DataDirChoice{.path = path};
  }
  const std::string meaning = subject + "is relative to the working directory, so it means " +
                              in_full(path) + ", which has no data yet";
  if (!has_mark(folder / path, marks)) return DataDirChoice{.path = path, .warning = meaning};
  return DataDirChoice{.path = path,
                       .warning = meaning + ". There is data in " + (folder / path).string() +
                                  ": set data_dir to the full path of the one that you mean",
                       .risk = DataDirRisk::data_elsewhere};
}

std::optional<std::string> data_dir_override(const UnusedSettings& unused,
                                             const std::string& used) {
  const auto found = unused.overridden.find("data_dir");
  if (found == unused.overridden.end()) return std::nullopt;
  const std::string& written = found->second.front();
  const fs::path meant = expand_home(written).value_or(written);
  std::error_code ignored;
  if (meant / "" == fs::path(used) / "" || fs::equivalent(meant, used, ignored))
    return std::nullopt;
  return "data_dir: '" + without_password(written) +
         "' in the settings file is ignored, because --data-dir or VCP_DATA_DIR overrides it, for "
         "example in the systemd unit; the data is in " +
         used;
}

}  // namespace vcp
