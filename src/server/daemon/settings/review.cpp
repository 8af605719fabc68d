// SPDX-License-Identifier: Apache-2.0
#include "review.hpp"

#include <CLI/CLI.hpp>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <system_error>

#include "checks.hpp"
#include "vcp/base/logging.hpp"

namespace vcp::daemon {
namespace {

/// Lists the keys whose values are new or different. The values stay out, as they may be secret.
std::string changed_keys(const SettingValues& before, const SettingValues& now) {
  std::string keys;
  for (const auto& [key, values] : now) {
    if (before.contains(key) && before.at(key) == values) continue;
    keys += (keys.empty() ? "" : ", ") + key;
  }
  return keys;
}

void log_changed_settings(const StartingSettings& start, SettingValues values,
                          const UnusedSettings& unused) {
  for (const auto& [key, message] : unused.invalid) values.erase(key);
  if (const std::string keys = changed_keys(start.overridden, unused.overridden); !keys.empty()) {
    spdlog::warn(
        "changed settings that are ignored, because a flag or a variable overrides them: {}", keys);
  }
  if (const std::string keys = changed_keys(start.values, values); !keys.empty()) {
    spdlog::warn("changed settings that need a restart: {}", keys);
  } else if (unused.invalid.empty()) {
    spdlog::info("{} gives the settings that are in use", start.file);
  }
}

void log_invalid_setting(const std::string& message) {
  spdlog::error("invalid setting: {}", message);
}

}  // namespace

void review_settings(const StartingSettings& start) {
  if (start.file.empty()) return;
  // A pipe would now be empty, or block the thread that handles signals.
  if (std::error_code ignored; std::filesystem::is_other(start.file, ignored)) {
    spdlog::info("{} is not read again, because it is not a regular file", start.file);
    return;
  }
  CLI::App app;
  Settings settings;
  declare(app, settings);
  UnusedSettings unused;
  const auto parsed = parse_settings(app, static_cast<int>(start.arguments.size()),
                                     start.arguments.data(), std::getenv, std::cout, &unused);
  if (!parsed && unused.invalid.empty()) {
    spdlog::error("invalid settings: {}", parsed.error().message);
    return;
  }
  for (const auto& [key, message] : unused.invalid) log_invalid_setting(message);
  if (parsed) {  // Otherwise, the missing values could look like contradictions.
    const Result<> settled = settle_data_dir(app, settings);
    if (!settled) log_invalid_setting(settled.error().message);
    for (const std::string& mistake : find_mistakes(settings)) log_invalid_setting(mistake);
  }
  log_changed_settings(start, values_of_settings(app), unused);
}

}  // namespace vcp::daemon
