// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>

#include "items.hpp"

namespace vcp::cli {

/// Finds the combinations of parameters whose replicates all have the same result. Replicates are
/// tasks that differ only in `run`, or in parameters that the program does not receive.
class EqualReplicates {
 public:
  explicit EqualReplicates(std::set<std::string> unused_parameters)
      : unused_parameters_(std::move(unused_parameters)) {}

  void add(const SetItem& item);

  /// Prints one warning for all such combinations, and returns whether there are any.
  [[nodiscard]] bool warn();

 private:
  struct Combination {
    std::uint64_t first_index = 0;
    std::size_t result_hash = 0;
    std::uint64_t replicates = 0;
    bool differs = false;
  };

  /// Counts the open combinations, and forgets them.
  void tally();

  std::set<std::string> unused_parameters_;
  std::unordered_map<std::size_t, Combination> open_;  ///< by the hash of their parameters
  std::uint64_t replicated_ = 0;  ///< the number of combinations with several results
  std::uint64_t equal_ = 0;
  Combination first_equal_;
};

}  // namespace vcp::cli
