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

/// Reads the keys in Table::meta that have a prefix in parts, and starts over at their end.
class KeySweep {
 public:
  using Entries = std::vector<std::pair<std::string, std::string>>;

  /// `prefix` must outlive the sweep.
  explicit KeySweep(std::string_view prefix) : prefix_(prefix) {}

  void note_added() { ++added_; }

  /// Returns the next keys and values: about a megabyte, but at least twice as many as were added
  /// since the last call. With a fixed amount, a busy mesh could add keys faster than they go.
  [[nodiscard]] Result<Entries> read_next(const store::Backend& backend) {
    constexpr std::size_t kUsualBytes = 1 << 20;
    const std::size_t fewest = 2 * std::exchange(added_, 0);
    const std::string first = next_.empty() ? std::string(prefix_) : std::exchange(next_, {});
    Entries entries;
    std::size_t bytes = 0;
    const auto collect = [&](std::string_view key, std::string_view value) {
      if (!key.starts_with(prefix_)) return false;
      entries.emplace_back(key, value);
      bytes += key.size() + value.size();
      if (bytes >= kUsualBytes && entries.size() >= fewest) next_ = std::string(key) + '\0';
      return next_.empty();
    };
    VCP_TRY(backend.scan(store::Table::meta, first, "", store::Order::ascending, collect));
    return entries;
  }

 private:
  std::string_view prefix_;
  std::string next_;
  std::size_t added_ = 0;
};

}  // namespace vcp::server
