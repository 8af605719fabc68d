// SPDX-License-Identifier: Apache-2.0
#include "released_words.hpp"

#include "vcp/base/text/number.hpp"

namespace vcp::cli::exec {

std::optional<std::uint64_t> limit_in_older_refusal(std::string_view detail) {
  // Both refusals have the limit as their only number.
  const std::size_t start = detail.find_first_of("0123456789");
  if (start == std::string_view::npos) return std::nullopt;
  return leading_number(detail.substr(start));
}

bool names_cause_of_trap(std::string_view detail, std::string_view last_log_line) {
  // The runtime's message follows the program's last line, even if that is unfinished.
  return last_log_line.contains("vcp-build: ") || detail.contains("; stack overflow: ");
}

}  // namespace vcp::cli::exec
