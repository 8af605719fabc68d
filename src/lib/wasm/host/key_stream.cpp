// SPDX-License-Identifier: Apache-2.0
#include <sodium.h>

#include <algorithm>

#include "wasi/state.hpp"

namespace vcp::wasm {

void ProgramRandom::key_stream(std::uint32_t first_block, std::span<std::uint8_t> out) const {
  static constexpr std::array<std::uint8_t, crypto_stream_chacha20_ietf_NONCEBYTES> kNonce{};
  std::ranges::fill(out, std::uint8_t{0});
  crypto_stream_chacha20_ietf_xor_ic(out.data(), out.data(), out.size(), kNonce.data(), first_block,
                                     seed_.data());
}

}  // namespace vcp::wasm
