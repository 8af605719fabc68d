// SPDX-License-Identifier: Apache-2.0
#include "vcp/http/principal.hpp"

#include <algorithm>
#include <array>

namespace vcp::http {

std::span<const std::string_view> names_of(Role) {
  static constexpr std::array<std::string_view, 7> kNames{"none", "admin", "submitter", "reader",
                                                          "join", "node",  "fl_client"};
  return kNames;
}

std::string_view to_string(Role role) { return names_of(role)[static_cast<std::size_t>(role)]; }

std::optional<Role> parse_role(std::string_view text) {
  const auto names = names_of(Role{});
  const auto found = std::ranges::find(names.subspan(1), text);
  if (found == names.end()) return std::nullopt;
  return static_cast<Role>(found - names.begin());
}

}  // namespace vcp::http
