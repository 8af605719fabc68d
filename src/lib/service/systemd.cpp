// SPDX-License-Identifier: Apache-2.0
#include "vcp/service/systemd.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <iostream>

#if VCP_WITH_SYSTEMD
#include <systemd/sd-daemon.h>
#endif

namespace vcp::systemd {
namespace {

/// The journal splits a line after 48 KiB, and reads a priority at the start of the rest.
constexpr std::size_t kMaxJournalLineBytes = 48'000;

/// The journal ends a line at either of these characters.
constexpr std::string_view kLineEnds{"\n\0", 2};

/// Also compares the file, because child processes inherit JOURNAL_STREAM even if their standard
/// error is redirected.
bool stderr_is_journal() {
  const char* const stream = std::getenv("JOURNAL_STREAM");
  struct stat file = {};
  return stream != nullptr && ::fstat(STDERR_FILENO, &file) == 0 &&
         stream == std::to_string(file.st_dev) + ':' + std::to_string(file.st_ino);
}

/// Returns the length of the first line, or of as many whole UTF-8 characters of it as fit.
std::size_t journal_line_length(std::string_view text) {
  const std::string_view start = text.substr(0, kMaxJournalLineBytes + 1);
  const std::size_t length = std::min(start.find_first_of(kLineEnds), start.size());
  if (length <= kMaxJournalLineBytes) return length;
  std::size_t cut = kMaxJournalLineBytes;
  while (cut > kMaxJournalLineBytes - 3 && (text[cut] & 0xC0) == 0x80) --cut;
  return cut;
}

}  // namespace

void notify([[maybe_unused]] const std::string& state) {
#if VCP_WITH_SYSTEMD
  ::sd_notify(0, state.c_str());
#endif
}

std::chrono::microseconds watchdog_timeout() {
  std::uint64_t microseconds = 0;
#if VCP_WITH_SYSTEMD
  ::sd_watchdog_enabled(0, &microseconds);
#endif
  return std::chrono::microseconds(microseconds);
}

std::string with_priority(Priority priority, std::string_view text) {
  static const bool kIsJournal = stderr_is_journal();
  if (!kIsJournal) return std::string(text);
  const std::string prefix = '<' + std::to_string(static_cast<int>(priority)) + '>';
  std::string lines;
  while (!text.empty()) {
    const std::size_t length = journal_line_length(text);
    lines.append(prefix).append(text.substr(0, length)).push_back('\n');
    text.remove_prefix(length);
    if (!text.empty() && kLineEnds.contains(text.front())) text.remove_prefix(1);
  }
  return lines;
}

void print_error(std::string_view message) {
  std::cerr << with_priority(Priority::error, std::string(message) + '\n');
}

}  // namespace vcp::systemd
