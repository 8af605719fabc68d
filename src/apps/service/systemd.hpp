// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>

/// Reports to systemd. Outside a unit, or in a build without libsystemd, these functions do
/// nothing.
namespace vcp::systemd {

/// Sends assignments such as "READY=1", one per line, as sd_notify(3) describes them.
void notify(const std::string& state);

/// Returns how long systemd waits for "WATCHDOG=1", or zero if there is no watchdog.
[[nodiscard]] std::chrono::microseconds watchdog_timeout();

}  // namespace vcp::systemd
