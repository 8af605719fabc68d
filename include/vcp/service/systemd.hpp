// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

/// Reports to systemd and its journal.
namespace vcp::systemd {

/// Sends assignments such as "READY=1", one per line, as described in sd_notify(3). Does nothing
/// outside a unit, or in a build without libsystemd.
void notify(const std::string& state);

/// Returns how long systemd waits for "WATCHDOG=1", or zero if there is no watchdog.
[[nodiscard]] std::chrono::microseconds watchdog_timeout();

/// The priorities of syslog(3).
enum class Priority : std::uint8_t { critical = 2, error = 3, warning = 4, info = 6, debug = 7 };

/// Formats `text` for standard error. If standard error is the journal, every line is prefixed with
/// the priority, such as "<4>", so that nothing in the text can be mistaken for a priority.
[[nodiscard]] std::string with_priority(Priority priority, std::string_view text);

/// Writes a program's final error message to standard error, followed by a newline.
void print_error(std::string_view message);

}  // namespace vcp::systemd
