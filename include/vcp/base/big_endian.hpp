// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "vcp/base/check.hpp"

namespace vcp {

/// Appends the number in big-endian order, so that byte order matches numeric order.
inline void append_u64(std::string& out, std::uint64_t number) {
  for (int shift = 56; shift >= 0; shift -= 8) out += static_cast<char>(number >> shift & 0xff);
}

/// Reads a number written by `append_u64` from the start of `bytes`.
inline std::uint64_t read_u64(std::string_view bytes) {
  VCP_CHECK(bytes.size() >= 8);
  std::uint64_t number = 0;
  for (const char byte : bytes.substr(0, 8))
    number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}

}  // namespace vcp
