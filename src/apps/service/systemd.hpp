// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

/// Reports to systemd and its journal.
namespace vcp::systemd {

/// Sends assignments such as "READY=1", one per line, as sd_notify(3) describes them. Does nothing
/// outside a unit, or in a build without libsystemd.
void notify(const std::string& state);

/// Returns how long systemd waits for "WATCHDOG=1", or zero if there is no watchdog.
[[nodiscard]] std::chrono::microseconds watchdog_timeout();

/// The priorities of syslog(3).
enum class Priority : std::uint8_t { critical = 2, error = 3, warning = 4, info = 6, debug = 7 };

/// Returns `text` as it is to be written to standard error. If that is the journal, every line gets
/// the priority as a prefix such as "<4>", so nothing in the text can pass for a priority.
[[nodiscard]] std::string with_priority(Priority priority, std::string_view text);

/// Writes the message with which a program ends to standard error, and a line break after it.
void print_error(std::string_view message);

}  // namespace vcp::systemd
