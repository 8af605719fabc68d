// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "program/machine_mark.hpp"
#include "program/settings.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/file.hpp"

namespace vcp::node {

/// The place where `vcp-node join` keeps a copy of the program, its settings and the node's
/// Identity. For a user, that is the node's data directory. The system service runs as a user that
/// must not be able to change them, so it has a folder of root's and a separate data directory.
class Installation {
 public:
  [[nodiscard]] static Installation of_system();

  /// Returns the installation in `data_dir` or, if that is empty, in this machine's default one.
  [[nodiscard]] static Result<Installation> of_user(const std::string& data_dir);

  /// Returns the installation to which a settings file belongs, if there is one.
  [[nodiscard]] static std::optional<Installation> of_settings(const std::filesystem::path& file);

  [[nodiscard]] bool is_system() const { return kind_ == Kind::system; }
  [[nodiscard]] const std::filesystem::path& folder() const { return folder_; }
  [[nodiscard]] std::filesystem::path data_dir() const;
  [[nodiscard]] std::filesystem::path program() const { return folder_ / "vcp-node"; }
  [[nodiscard]] std::filesystem::path settings_file() const { return folder_ / "vcp-node.toml"; }
  [[nodiscard]] std::filesystem::path ca_file() const { return folder_ / "ca.pem"; }
  [[nodiscard]] std::filesystem::path environment_file() const { return folder_ / "environment"; }
  [[nodiscard]] std::filesystem::path mark_file() const { return folder_ / kMachineMarkFile; }

  /// Returns the file that exists if this installation has turned on lingering for its user.
  [[nodiscard]] std::filesystem::path linger_file() const { return folder_ / "linger"; }

  /// Returns whether the settings have been written.
  [[nodiscard]] bool exists() const;

  [[nodiscard]] Result<Settings> read_settings() const;
  [[nodiscard]] Result<> write_settings(std::string_view toml) const;

  /// Returns the command line that runs a subcommand, such as `leave`, on this installation.
  [[nodiscard]] std::string command(std::string_view subcommand) const;

  /// Fails with `conflict` if the node joined on another machine, which may still be that node.
  [[nodiscard]] Result<> check_is_of_this_machine() const;

  /// Fails if the folder, which must exist, is on a file system that does not run programs.
  [[nodiscard]] Result<> check_can_run_programs() const;

  /// Creates the folder, and keeps other `join` and `leave` commands out of it until the returned
  /// file is closed. Fails with `conflict` if one is running, or if the place holds a node or files
  /// that were set up in another way.
  [[nodiscard]] Result<File> claim() const;

  /// Writes a file that is no secret, and which the system service must be able to read.
  [[nodiscard]] Result<> write(const std::filesystem::path& file, std::string_view text) const;

  /// Copies the running program into the folder.
  [[nodiscard]] Result<> install_program() const;

  /// Puts machine code beside the program: that of a release's `archive` or, if that is null, a
  /// copy of the running program's.
  [[nodiscard]] Result<> install_machine_code(const char* archive) const;

  /// Deletes the copies that the node has made of its settings and credentials, because they may be
  /// outdated. The node must be stopped.
  [[nodiscard]] Result<> forget_copied_settings() const;

  /// Removes all that was installed and all that the node has stored. Other files stay, and with
  /// them their folder.
  [[nodiscard]] Result<> remove() const;

 private:
  enum class Kind : std::uint8_t { system, user, chosen_by_user };

  Installation(Kind kind, std::filesystem::path folder) : kind_(kind), folder_(std::move(folder)) {}

  [[nodiscard]] Result<> check_is_ours() const;

  Kind kind_;
  std::filesystem::path folder_;
};

}  // namespace vcp::node
