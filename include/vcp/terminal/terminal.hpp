// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "vcp/base/time.hpp"

/// Terminal output: size, colours, truncation, and escaping of untrusted text.
namespace vcp::terminal {

/// Returns the width of the terminal at `descriptor`, or 0 if it is not a terminal.
[[nodiscard]] std::size_t terminal_width(int descriptor);

/// Returns the terminal width of standard output.
[[nodiscard]] std::size_t terminal_width();

/// Returns the output that redraws the whole terminal: as many lines of `picture` as fit, followed
/// by `last_line`.
[[nodiscard]] std::string screen(std::string_view picture, std::string_view last_line);

/// Returns whether a descriptor is a colour terminal and the user has not set NO_COLOR
/// (no-color.org).
[[nodiscard]] bool has_colours(int descriptor);

/// Returns the escape sequence (ECMA-48: SGR) that colours a state such as "failed", or "" for any
/// other word.
[[nodiscard]] std::string_view colour_of(std::string_view word);

inline constexpr std::string_view kBold = "\x1b[1m";
inline constexpr std::string_view kPlain = "\x1b[0m";

/// Counts the code points in UTF-8 text, as an approximation of its width in columns.
[[nodiscard]] std::size_t width_of(std::string_view text);

/// Truncates the text with "…" if it is wider than `width`. A width of 0 means no limit.
[[nodiscard]] std::string cut(std::string_view text, std::size_t width);

/// Replaces control characters with spaces, so that untrusted text cannot control the terminal.
[[nodiscard]] std::string strip_controls(std::string text);

/// Escapes the control characters in untrusted text, except for tabs and line breaks.
[[nodiscard]] std::string escape_controls(std::string_view text);

/// Returns the first digits of "sha256:…", enough to tell modules apart.
[[nodiscard]] std::string short_hash(std::string_view hash);

/// Formats a duration in one unit: "12 s", "3 min", "5 h" or "9 d".
[[nodiscard]] std::string rough_duration(Duration duration);

/// Formats the time elapsed since an API timestamp, like `rough_duration`.
[[nodiscard]] std::string age(std::string_view rfc3339, Time now);

}  // namespace vcp::terminal
