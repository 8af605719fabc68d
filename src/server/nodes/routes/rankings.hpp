// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/system/mutex.hpp"
#include "vcp/http/principal.hpp"

namespace vcp::rest {

enum class NodeOrder : std::uint8_t { id, least_healthy, busiest };

inline std::span<const std::string_view> names_of(NodeOrder) {
  static constexpr std::array<std::string_view, 3> kNames{"node_id", "health", "load"};
  return kNames;
}

/// All nodes, in the order that a changing value gave them at one moment.
struct NodeRanking {
  using Place = std::pair<double, std::string>;  ///< The value, and the id, which breaks ties.

  NodeOrder order;
  std::uint64_t number;
  std::optional<TokenId> reader;
  std::vector<Place> places = {};
};

/// Remembers the rankings of the lists that clients are paging through. Thread-safe.
class NodeRankings {
 public:
  using Ptr = std::shared_ptr<const NodeRanking>;

  [[nodiscard]] std::uint64_t next_number() {
    const MutexLock lock(mutex_);
    return ++last_number_;
  }

  /// Returns null if the ranking has been forgotten.
  [[nodiscard]] Ptr find(NodeOrder order, std::uint64_t number) const {
    const MutexLock lock(mutex_);
    const auto found = std::ranges::find(kept_, number, &NodeRanking::number);
    return found != kept_.end() && (*found)->order == order ? *found : nullptr;
  }

  /// If there are too many, forgets the oldest of the reader that has the most. So a page that
  /// keeps asking for the first nodes does not disturb another reader.
  void keep(Ptr ranking) {
    const MutexLock lock(mutex_);
    std::erase(kept_, ranking);
    kept_.push_back(std::move(ranking));
    if (kept_.size() <= kMaxKept) return;
    const std::span<const Ptr> kept = kept_;
    kept_.erase(std::ranges::max_element(kept_, {}, [kept](const Ptr& each) {
      return std::ranges::count(kept, each->reader, &NodeRanking::reader);
    }));
  }

 private:
  static constexpr std::size_t kMaxKept = 16;

  mutable Mutex mutex_;
  std::vector<Ptr> kept_ VCP_GUARDED_BY(mutex_);
  std::uint64_t last_number_ VCP_GUARDED_BY(mutex_) = 0;
};

}  // namespace vcp::rest
