// SPDX-License-Identifier: Apache-2.0
#include "loops.hpp"

#include <algorithm>

namespace vcp::wasm2r1cs {

bool Loops::repeat(std::uint32_t function, std::uint32_t loop, Rounds& rounds, bool some_path_left,
                   bool looks_bounded) {
  Record& record = records_[loop];
  record.function = function;
  record.max_repeats = std::max(record.max_repeats, ++rounds.all);
  if (!some_path_left && (rounds.counted == 0 || !policy_.counts_every_round)) return true;
  if (++rounds.counted <= policy_.max_rounds) return true;
  if (policy_.max_followed > 0 && !rounds.is_followed && looks_bounded &&
      !policy_.unbounded.contains(loop)) {
    rounds.is_followed = has_followed_ = true;
    if (followed_depth_++ == 0) outermost_followed_ = loop;
  }
  if (rounds.is_followed && rounds.counted > policy_.max_followed) throw LimitExceeded{loop};
  record.is_cut = record.is_cut || !rounds.is_followed;
  return rounds.is_followed;
}

void Loops::leave(const Rounds& rounds) {
  if (rounds.is_followed) --followed_depth_;
}

}  // namespace vcp::wasm2r1cs
