// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "vcp/config/config.hpp"

namespace vcp::daemon {

/// The settings with which the process was started.
struct StartingSettings {
  std::vector<const char*> arguments;
  std::string file;  ///< empty if there is none
  SettingValues values;
  SettingValues overridden;
};

/// Reads the settings as a restart would, and logs which of them are invalid or have changed. None
/// takes effect.
void review_settings(const StartingSettings& start);

}  // namespace vcp::daemon
