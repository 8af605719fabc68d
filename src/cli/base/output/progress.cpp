// SPDX-License-Identifier: Apache-2.0
#include "progress.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <iostream>

#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

using std::chrono::seconds;

constexpr std::size_t kBarWidth = 30;

/// Without a terminal, nothing is printed until the operation has taken this long.
constexpr seconds kLogDelay{10};

/// Moves the cursor to the start of the line and clears the line (ECMA-48: EL).
constexpr std::string_view kClearLine = "\r\x1b[K";

}  // namespace

void clear_line() {
  if (isatty(STDERR_FILENO) != 0) std::cerr << kClearLine << std::flush;
}

std::string progress_line(std::string_view status, std::optional<double> done, seconds elapsed,
                          std::string_view reason) {
  std::string line(status);
  if (done) {
    double share = std::clamp(*done, 0.0, 1.0);
    auto filled = static_cast<std::size_t>(share * static_cast<double>(kBarWidth));
    line.append("  [").append(filled, '#').append(kBarWidth - filled, '.').append("]");
  }
  line += "  " + std::to_string(elapsed.count()) + " s";
  if (!reason.empty()) line.append(": ").append(reason);
  return line;
}

Progress::Progress() : visible_(isatty(STDERR_FILENO) != 0) {}

Progress::~Progress() { clear_line(); }

void Progress::show(std::string_view status, std::optional<double> done,
                    const std::string& reason) {
  const auto elapsed = std::chrono::duration_cast<seconds>(Clock::now() - start_);
  const std::string text = terminal::strip_controls(reason);
  if (visible_) {
    const std::size_t width = terminal::terminal_width(STDERR_FILENO);
    const std::string line = progress_line(status, done, elapsed, text);
    std::cerr << kClearLine << terminal::cut(line, width > 0 ? width - 1 : 0) << std::flush;
  } else if ((elapsed >= kLogDelay || has_met_obstacle_) && !text.empty() && text != last_reason_) {
    std::cerr << "vcp: " << status << ": " << text << std::endl;
    last_reason_ = text;
  }
}

void Progress::show_obstacle(std::string_view status, std::optional<double> done,
                             const std::string& reason) {
  has_met_obstacle_ = true;
  show(status, done, reason);
}

}  // namespace vcp::cli
