// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/fl/secure.hpp"

namespace vcp::fl {

/// An AES-256-CTR stream that a client has added to its upload, or subtracted from it.
struct Mask {
  using Key = std::array<unsigned char, kSecretBytes>;

  Key key;
  bool was_added;

  /// Writes the bytes of the stream that begin at `offset`. Thread-safe.
  void generate(std::uint64_t offset, std::span<char> out) const;
};

/// Returns the masks that do not cancel in the sum of the survivors' uploads. Fails with `invalid`
/// if a survivor's secret is missing, or a secret is not the one that its client advertised.
[[nodiscard]] Result<std::vector<Mask>> remaining_masks(const Unmasking& unmasking,
                                                        const MaskedTotals& survivors);

}  // namespace vcp::fl
