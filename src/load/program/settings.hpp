// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "api/connection.hpp"
#include "scenario.hpp"
#include "threshold.hpp"
#include "vcp/config/config.hpp"

namespace vcp::load {

/// The flags and variables of vcp-load.
struct Settings {
  const Scenario* scenario = nullptr;
  cli::ConnectionSettings connection;
  bool uses_login = false;
  std::optional<std::chrono::seconds> timeout;
  Workload workload;  ///< without the contents of the next three files
  std::string body_file;
  std::string task_file;
  std::string output_file;
  std::vector<Threshold> thresholds;
  std::string json_file;
  std::string junit_file;
  std::string svg_file;
};

/// Fills in `settings`, and refuses options that their scenario would ignore.
[[nodiscard]] Result<Outcome> read_settings(Settings& settings, int argc, const char* const* argv);

/// Returns the ways in which a pass with these settings means less than it may seem to.
[[nodiscard]] std::vector<std::string> warnings_about(const Settings& settings);

/// Returns the server and the token. Unlike `vcp`, this looks for none that were not asked for, so
/// that a script cannot flood the mesh to which its user happens to be logged in.
[[nodiscard]] Result<client::SessionOptions> connection_of(const Settings& settings);

/// Returns the workload with the contents of its files.
[[nodiscard]] Result<Workload> workload_of(const Settings& settings, const std::string& run_id);

}  // namespace vcp::load
