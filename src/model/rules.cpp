// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/rules.hpp"

#include <charconv>
#include <system_error>

namespace vcp::model {

Rules rules_of(std::string_view engine) {
  constexpr std::string_view kPrefix = "/rules-";
  const std::size_t slash = engine.rfind('/');
  if (slash == std::string_view::npos) return {};
  std::string_view last = engine.substr(slash);
  if (last.starts_with("/x86_64")) {
    return {.has_other_nans = !last.contains("+fma") || !last.contains("+sse4.1")};
  }
  if (!last.starts_with(kPrefix)) return {};
  last.remove_prefix(kPrefix.size());
  Rules rules;
  const char* const end = last.data() + last.size();
  const auto [stop, error] = std::from_chars(last.data(), end, rules.version);
  return error == std::errc() && stop == end ? rules : Rules{};
}

}  // namespace vcp::model
