// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace vcp::wasm2r1cs {

/// Decides how many rounds (iterations) of each loop are unrolled into a circuit, and records which
/// loops were cut short. A loop is identified by its offset in the module.
class Loops {
 public:
  struct Policy {
    /// The number of rounds after which a loop is cut if its exit depends on the inputs.
    std::uint32_t max_rounds = 0;
    /// Revision 1 counts only the rounds in which a path leaves the loop. Revision 2 counts every
    /// round from the first of those onwards.
    bool counts_every_round = false;
    /// A loop that looks bounded is followed past `max_rounds`, up to this limit. 0 disables this.
    std::uint32_t max_followed = 0;
    std::set<std::uint32_t> unbounded = {};  ///< loops that did not end in an earlier attempt
  };

  /// Thrown when a loop exceeds `max_followed`.
  struct LimitExceeded {
    std::uint32_t loop;
  };

  /// The progress of one execution of a loop.
  struct Rounds {
    std::uint64_t all = 0;
    std::uint64_t counted = 0;
    bool is_followed = false;
  };

  struct Record {
    std::uint32_t function = 0;
    std::uint64_t max_repeats = 0;  ///< the most jumps back to the start in any one execution
    bool is_cut = false;
  };

  explicit Loops(Policy policy) : policy_(std::move(policy)) {}

  /// Returns whether a loop gets another round. If not, the caller must make the extra round trap.
  bool repeat(std::uint32_t function, std::uint32_t loop, Rounds& rounds, bool some_path_left,
              bool looks_bounded);
  void leave(const Rounds& rounds);

  /// Returns whether the current round is one of the last two before a loop is cut or followed.
  [[nodiscard]] bool is_deciding(const Rounds& rounds) const {
    return policy_.max_followed > 0 && !rounds.is_followed &&
           rounds.counted + 1 >= policy_.max_rounds;
  }

  [[nodiscard]] std::uint32_t max_rounds() const { return policy_.max_rounds; }
  [[nodiscard]] const std::map<std::uint32_t, Record>& records() const { return records_; }
  [[nodiscard]] bool has_followed() const { return has_followed_; }
  /// Returns the outermost loop that is being followed past `max_rounds`.
  [[nodiscard]] std::optional<std::uint32_t> followed() const {
    return followed_depth_ > 0 ? std::optional(outermost_followed_) : std::nullopt;
  }

 private:
  Policy policy_;
  std::map<std::uint32_t, Record> records_;
  bool has_followed_ = false;
  std::uint32_t followed_depth_ = 0;
  std::uint32_t outermost_followed_ = 0;
};

}  // namespace vcp::wasm2r1cs
