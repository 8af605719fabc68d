// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/rules.hpp"

#include "vcp/base/text/number.hpp"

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
  rules.version = parse_number<decltype(rules.version)>(last).value_or(rules.version);
  return rules;
}

}  // namespace vcp::model
