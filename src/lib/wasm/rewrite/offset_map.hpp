// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

namespace vcp::wasm {

/// Translates the offset of an instruction in a rewritten module to its offset in the original.
/// It is consulted only after a trap, so it is encoded for size and searched from the start.
class OffsetMap {
 public:
  OffsetMap() = default;
  explicit OffsetMap(std::string encoding) : encoding_(std::move(encoding)) {}

  /// Records where an instruction went. Both offsets must be higher than in the previous call.
  void add(std::size_t rewritten, std::size_t original);

  /// Records that `bytes` have been put ahead of the rewritten code. Nothing may be added later.
  void prepend(std::size_t bytes);

  [[nodiscard]] std::size_t original_of(std::size_t rewritten) const;
  [[nodiscard]] std::string_view encoding() const { return encoding_; }

 private:
  std::string encoding_;  ///< pairs of steps, one for each instruction that follows an insertion
  std::size_t rewritten_ = 0;
  std::size_t original_ = 0;
};

}  // namespace vcp::wasm
