// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/base/try.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::server {

/// Returns the next keys and values in Table::meta that begin with `prefix`, about a megabyte of
/// them. `next` is empty for the first call. It says where to go on, and wraps around at the end.
[[nodiscard]] inline Result<std::vector<std::pair<std::string, std::string>>> read_for_sweep(
    const store::Backend& backend, std::string_view prefix, std::string& next) {
  constexpr std::size_t kBytesPerSweep = 1 << 20;
  const std::string first = next.empty() ? std::string(prefix) : std::exchange(next, {});
  std::vector<std::pair<std::string, std::string>> entries;
  std::size_t bytes = 0;
  const auto collect = [&](std::string_view key, std::string_view value) {
    if (!key.starts_with(prefix)) return false;
    entries.emplace_back(key, value);
    bytes += key.size() + value.size();
    if (bytes >= kBytesPerSweep) next = std::string(key) + '\0';
    return next.empty();
  };
  VCP_TRY(backend.scan(store::Table::meta, first, "", store::Order::ascending, collect));
  return entries;
}

}  // namespace vcp::server
