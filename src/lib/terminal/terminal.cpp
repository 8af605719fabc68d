// SPDX-License-Identifier: Apache-2.0
#include "vcp/terminal/terminal.hpp"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <utility>

#include "vcp/base/text/plain_text.hpp"

namespace vcp::terminal {

namespace {

constexpr std::string_view kEllipsis = "…";

/// Moves the cursor home and clears what is below (ECMA-48: CUP, ED).
constexpr std::string_view kClearScreen = "\x1b[H\x1b[J";

constexpr std::string_view kGreen = "\x1b[32m";
constexpr std::string_view kYellow = "\x1b[33m";
constexpr std::string_view kRed = "\x1b[31m";
constexpr std::string_view kCyan = "\x1b[36m";

constexpr std::array<std::pair<std::string_view, std::string_view>, 13> kColours{{
    {"completed", kGreen},
    {"online", kGreen},
    {"accepted", kGreen},
    {"running", kCyan},
    {"verifying", kCyan},
    {"pending", kYellow},
    {"waiting", kYellow},
    {"draining", kYellow},
    {"paused", kYellow},
    {"safe_mode", kRed},
    {"offline", kRed},
    {"failed", kRed},
    {"cancelled", kRed},
}};

bool continues_character(char byte) { return (static_cast<unsigned char>(byte) & 0xc0) == 0x80; }

/// Returns the terminal's size, or all zeros if `descriptor` is not a terminal.
winsize size_of(int descriptor) {
  winsize size{};
  if (isatty(descriptor) == 0 || ioctl(descriptor, TIOCGWINSZ, &size) != 0) return {};
  return size;
}

}  // namespace

std::size_t terminal_width(int descriptor) { return size_of(descriptor).ws_col; }

std::size_t terminal_width() { return terminal_width(STDOUT_FILENO); }

std::string screen(std::string_view picture, std::string_view last_line) {
  std::size_t rows = size_of(STDOUT_FILENO).ws_row;
  std::size_t end = picture.size();
  for (std::size_t at = 0; rows > 0 && (at = picture.find('\n', at)) != std::string_view::npos;) {
    ++at;
    if (--rows == 1) end = at;
  }
  return std::string(kClearScreen).append(picture.substr(0, end)).append(last_line);
}

bool has_colours(int descriptor) {
  const char* const refused = std::getenv("NO_COLOR");
  const char* const terminal = std::getenv("TERM");
  return (refused == nullptr || *refused == '\0') && terminal != nullptr && *terminal != '\0' &&
         std::string_view(terminal) != "dumb" && isatty(descriptor) != 0;
}

std::string_view colour_of(std::string_view word) {
  const auto* const found =
      std::ranges::find(kColours, word, [](const auto& each) { return each.first; });
  return found == kColours.end() ? std::string_view() : found->second;
}

std::size_t width_of(std::string_view text) {
  auto continuing = std::ranges::count_if(text, continues_character);
  return text.size() - static_cast<std::size_t>(continuing);
}

std::string cut(std::string_view text, std::size_t width) {
  if (width == 0 || width_of(text) <= width) return std::string(text);
  std::size_t end = 0;
  for (std::size_t characters = 0; end < text.size(); ++end) {
    if (!continues_character(text[end]) && ++characters == width) break;
  }
  return std::string(text.substr(0, end)).append(kEllipsis);
}

std::string strip_controls(std::string text) {
  auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' ' || c == 0x7f; };
  std::ranges::replace_if(text, is_control, ' ');
  return text;
}

// Carriage returns become newlines, so that each update of a progress bar gets its own line.
std::string escape_controls(std::string_view text) {
  std::string shown;
  while (true) {
    const std::size_t end = text.find_first_of("\n\r\t");
    shown += plain_text(text.substr(0, end));
    if (end == std::string_view::npos) return shown;
    const char found = text[end];
    text.remove_prefix(end + 1);
    if (found != '\r') shown += found;
    if (found == '\r' && !text.starts_with('\n')) shown += '\n';
  }
}

std::string short_hash(std::string_view hash) {
  constexpr std::string_view kPrefix = "sha256:";
  if (hash.starts_with(kPrefix)) hash.remove_prefix(kPrefix.size());
  return std::string(hash.substr(0, 12));
}

std::string rough_duration(Duration duration) {
  auto seconds = std::max<std::int64_t>(duration.count() / 1000, 0);
  if (seconds < 120) return std::to_string(seconds) + " s";
  if (seconds < 120 * 60) return std::to_string(seconds / 60) + " min";
  if (seconds < 48 * 3600) return std::to_string(seconds / 3600) + " h";
  return std::to_string(seconds / 86400) + " d";
}

std::string age(std::string_view rfc3339, Time now) {
  const auto time = parse_rfc3339(rfc3339);
  return time ? rough_duration(now - *time) : "-";
}

}  // namespace vcp::terminal
