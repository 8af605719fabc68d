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

}  // namespace vcp::cli::exec
