// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace vcp::server {

/// Returns the first `count` keys of a sorted map that follow `after`.
template <class Map>
[[nodiscard]] std::vector<std::string> keys_after(const Map& map, const std::string& after,
                                                  std::size_t count) {
  std::vector<std::string> keys;
  for (auto at = map.upper_bound(after); at != map.end() && keys.size() < count; ++at) {
    keys.push_back(at->first);
  }
  return keys;
}

}  // namespace vcp::server
