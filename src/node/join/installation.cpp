// SPDX-License-Identifier: Apache-2.0
#include "installation.hpp"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <system_error>
#include <vector>

#include "program/data_dir.hpp"
#include "vcp/base/system/child_process.hpp"
#include "vcp/base/text/shell_word.hpp"
#include "vcp/base/try.hpp"
#include "vcp/config/config.hpp"
#include "vcp/wasm/installed_code.hpp"

namespace vcp::node {

namespace fs = std::filesystem;

namespace {

constexpr const char* kSystemFolder = "/opt/vcp-node";
constexpr const char* kSystemLink = "/usr/local/bin/vcp-node";

/// systemd moves the data directory of a dynamic user here, and leaves a link in its place.
constexpr const char* kPrivateDataDir = "/var/lib/private/vcp-node";

/// The packaged service starts only if this file exists.
constexpr const char* kPackagedToken = "/etc/vcp/node.token";

/// The first line of the settings, which tells them from those that were written by hand.
constexpr std::string_view kSettingsHeading =
    "# Written by vcp-node join. Keep this line; you may change the others.";

constexpr auto kReadable = static_cast<fs::perms>(0644);
constexpr auto kRunnable = static_cast<fs::perms>(0755);

bool is_present(const fs::path& path) {
  std::error_code ignored;
  return fs::exists(fs::symlink_status(path, ignored));
}

Result<> set_permissions(const fs::path& path, fs::perms permissions) {
  std::error_code error;
  fs::permissions(path, permissions, error);
  if (error) return fail(Code::io, path.string() + ": " + error.message());
  return {};
}

}  // namespace

Installation Installation::of_system() { return {Kind::system, kSystemFolder}; }

Result<Installation> Installation::of_user(const std::string& data_dir) {
  if (!data_dir.empty()) {
    std::error_code error;
    const fs::path folder = fs::weakly_canonical(fs::absolute(data_dir, error), error);
    if (error) return fail(Code::io, "--data-dir: " + data_dir + ": " + error.message());
    return Installation(Kind::chosen_by_user,
                        folder.has_filename() ? folder : folder.parent_path());
  }
  VCP_TRY_ASSIGN(fs::path folder, default_data_dir(""));
  return Installation(Kind::user, std::move(folder));
}

std::optional<Installation> Installation::of_settings(const fs::path& file) {
  std::error_code error;
  const fs::path path = fs::canonical(file, error);
  if (error) return std::nullopt;
  const bool is_system = fs::equivalent(path.parent_path(), kSystemFolder, error);
  Installation found(is_system ? Kind::system : Kind::chosen_by_user, path.parent_path());
  if (path != found.settings_file() || !found.exists()) return std::nullopt;
  return found;
}

fs::path Installation::data_dir() const { return is_system() ? kServiceDataDir : folder_; }

bool Installation::exists() const { return first_line(settings_file()) == kSettingsHeading; }

Result<> Installation::write_settings(std::string_view toml) const {
  VCP_TRY(write(settings_file(), std::string(kSettingsHeading) + "\n" + std::string(toml) + "\n"));
  return write(mark_file(), mark_of_this_machine());
}

Result<Settings> Installation::read_settings() const {
  CLI::App app;
  Settings settings;
  declare(app, settings);
  VCP_TRY(read_settings_file(app, settings_file(), ""));
  return settings;
}

std::string Installation::command(std::string_view subcommand) const {
  std::string line = is_system() ? "sudo " : "";
  line += shell_word(program().native()) + " " + std::string(subcommand);
  if (kind_ == Kind::chosen_by_user) line += " --data-dir " + shell_word(folder_.native());
  return line;
}

Result<> Installation::check_is_of_this_machine() const {
  if (!exists() || !is_marked_by_another_machine(folder_)) return {};
  return fail(
      Code::conflict,
      "the node in " + folder_.string() +
          " joined on another machine. If this disk is a clone, run `" + command("leave --force") +
          "`, which removes only the copy, and join again. If the machines share the folder, join "
          "with --data-dir and --node-id. If this machine was renamed, or the node has moved here "
          "for good, delete " +
          mark_file().string());
}

Result<> Installation::check_can_run_programs() const {
  struct statvfs mount = {};
  if (::statvfs(folder_.c_str(), &mount) != 0 || (mount.f_flag & ST_NOEXEC) == 0) return {};
  return fail(Code::invalid, "programs cannot run from " + folder_.string() +
                                 ", because it is mounted with noexec. " +
                                 (is_system() ? "Join without sudo"
                                              : "Paste the line again with `--data-dir FOLDER` at "
                                                "its end, for a folder on another file system"));
}

Result<> Installation::check_is_ours() const {
  if (exists()) return {};
  std::vector<fs::path> signs{settings_file(),
                              program(),
                              ca_file(),
                              environment_file(),
                              linger_file(),
                              mark_file(),
                              data_dir() / "node.token",
                              folder_ / wasm::kCodeFolderName};
  if (is_system()) signs.emplace_back(kPackagedToken);
  for (const fs::path& sign : signs) {
    if (!is_present(sign)) continue;
    return fail(Code::conflict,
                sign.string() + " was not made by vcp-node join, and may belong to another node. " +
                    (is_system() ? "Remove that node first, or join without sudo"
                                 : "Choose another place with --data-dir"));
  }
  if (kind_ != Kind::chosen_by_user) return {};
  // Leaving removes these names, and so does a failed attempt to join.
  for (const std::string_view name : kDataDirEntries) {
    if (!is_present(folder_ / name)) continue;
    return fail(Code::conflict, (folder_ / name).string() +
                                    " is in the way, because the node keeps its own data under "
                                    "that name. Choose an empty or new folder with --data-dir");
  }
  return {};
}

Result<File> Installation::claim() const {
  VCP_TRY(check_is_ours());
  VCP_TRY(make_directory(folder_));
  if (is_system()) VCP_TRY(set_permissions(folder_, kRunnable));
  VCP_TRY_ASSIGN(File folder, File::open(folder_, O_RDONLY | O_DIRECTORY));
  // Some network file systems cannot lock a directory. Joining must work there too.
  if (!folder.lock().value_or(true)) {
    return fail(Code::conflict, folder_.string() + ": another vcp-node is joining or leaving");
  }
  if (kind_ == Kind::user) VCP_TRY(mark_as_this_machines(folder_));
  return folder;
}

Result<> Installation::write(const fs::path& file, std::string_view text) const {
  VCP_TRY(replace_file(file, text));
  return is_system() ? set_permissions(file, kReadable) : Result<>();
}

Result<> Installation::install_program() const {
  // A program that is running cannot be overwritten, but it can be replaced.
  const fs::path unfinished = fs::path(program()) += ".new";
  VCP_TRY(remove_path(unfinished));
  std::error_code error;
  fs::copy_file("/proc/self/exe", unfinished, error);
  if (error) return fail(Code::io, "cannot write " + unfinished.string() + ": " + error.message());
  VCP_TRY(set_permissions(unfinished, kRunnable));
  VCP_TRY_ASSIGN(File copy, File::open(unfinished, O_RDONLY));
  VCP_TRY(copy.sync());
  VCP_TRY(rename_durably(unfinished, program()));
  // The link is a convenience, and never replaces another program.
  if (is_system()) fs::create_symlink(program(), kSystemLink, error);
  return {};
}

Result<> Installation::install_machine_code(const char* archive) const {
  const fs::path target = folder_ / wasm::kCodeFolderName;
  if (archive != nullptr) {
    VCP_TRY(output_of_program({"tar", "-xzf", archive, "-C", folder_}));
    return {};
  }
  for (const fs::path& source : wasm::installed_code_folders()) {
    VCP_TRY(wasm::copy_installed_code(source, target));
  }
  return {};
}

Result<> Installation::forget_copied_settings() const {
  VCP_TRY(remove_path(data_dir() / "authority"));
  if (!is_system()) return {};
  VCP_TRY(remove_path(data_dir() / "node.token"));
  return remove_path(data_dir() / "node.id");
}

Result<> Installation::remove() const {
  std::vector<fs::path> paths;
  if (is_system()) {
    paths = {data_dir(), kPrivateDataDir};
    std::error_code ignored;
    if (fs::read_symlink(kSystemLink, ignored) == program()) paths.emplace_back(kSystemLink);
  }
  paths.push_back(folder_ / wasm::kCodeFolderName);
  for (const std::string_view name : kDataDirEntries) paths.push_back(folder_ / name);
  // The settings go last, so that an interrupted removal can be repeated.
  paths.insert(paths.end(), {ca_file(), environment_file(), linger_file(), mark_file(),
                             fs::path(program()) += ".new", program(), settings_file()});
  for (const fs::path& path : paths) VCP_TRY(remove_path(path));
  ::rmdir(folder_.c_str());
  if (kind_ == Kind::user) ::rmdir(folder_.parent_path().c_str());
  return {};
}

}  // namespace vcp::node
