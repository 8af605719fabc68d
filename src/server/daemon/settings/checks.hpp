// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "options.hpp"

// The checks of settings that a start, --check-config and a reload have in common.
namespace vcp::daemon {

/// Replaces `data_dir` with the path that it stands for. Fails if that could begin an empty mesh in
/// place of an existing one.
[[nodiscard]] Result<> settle_data_dir(const CLI::App& app, Settings& settings);

/// Reads the certificates once at startup, so that a takeover cannot find their files in the middle
/// of a renewal.
[[nodiscard]] Result<> load_certificates(const Settings& settings, http::ServerOptions& server,
                                         WitnessOptions& witnesses,
                                         client::GuardedHttp::Options& webhooks);

/// Returns a message for each mistake that the declarations of the settings cannot find, such as a
/// contradiction or an unusable file. Changes nothing, and connects to nothing.
[[nodiscard]] std::vector<std::string> find_mistakes(const Settings& settings);

}  // namespace vcp::daemon
