// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <initializer_list>
#include <string>
#include <string_view>

#include "installation.hpp"
#include "vcp/base/result.hpp"

namespace vcp::node {

/// The systemd service `vcp-node` that runs an installation: the system's, or the user's own.
class Service {
 public:
  /// `installation` must outlive the service.
  explicit Service(const Installation& installation);

  /// Returns whether the unit exists and runs this installation.
  [[nodiscard]] bool is_installed() const;

  /// Fails if systemd cannot be reached, or if the unit's name belongs to another node.
  [[nodiscard]] Result<> check_can_install() const;

  /// Writes the unit, enables it and starts it. `grace` is the node's own setting.
  [[nodiscard]] Result<> install(std::chrono::seconds grace) const;

  /// Makes a user's service run while the user is logged out. Returns false if that is not allowed.
  [[nodiscard]] bool keep_running_after_logout() const;

  /// Returns once the node has stopped.
  [[nodiscard]] Result<> stop() const;

  /// Undoes `install` and `keep_running_after_logout`. The service must be stopped.
  [[nodiscard]] Result<> remove() const;

  /// Returns the command line that shows the node's log.
  [[nodiscard]] std::string_view log_command() const;

 private:
  [[nodiscard]] Result<> systemctl(std::initializer_list<std::string_view> arguments) const;
  [[nodiscard]] std::string start_line() const;
  [[nodiscard]] std::string unit(std::chrono::seconds grace) const;

  const Installation& installation_;
  std::filesystem::path unit_file_;  ///< empty if the user has no home directory
};

}  // namespace vcp::node
