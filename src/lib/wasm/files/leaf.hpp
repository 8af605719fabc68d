// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "vcp/base/hash.hpp"

namespace vcp::wasm {

inline constexpr std::size_t kLeafBytes = std::size_t{64} << 10;

/// The unit in which a state hashes and stores memory and files: one block, without the zeros at
/// its end. A block's leaf therefore stays the same when its file grows.
struct Leaf {
  std::uint64_t number = 0;  ///< the block's position, counted in blocks
  std::uint32_t size = 0;    ///< 0 for a block of zeros
  Digest hash = {};

  [[nodiscard]] std::uint64_t offset() const { return number * kLeafBytes; }
};

/// Returns whether there is no other byte than zero among at most kLeafBytes.
[[nodiscard]] bool has_only_zeros(std::string_view bytes);

[[nodiscard]] Leaf leaf_of(std::uint64_t number, std::string_view block);

}  // namespace vcp::wasm
