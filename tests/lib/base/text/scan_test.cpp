// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/text/scan.hpp"

#include <gtest/gtest.h>

#include <vector>

namespace vcp {
namespace {

TEST(Scan, StopsAtEachSpecialByteAtEachPosition) {
  constexpr int kSize = 40;  // two blocks and a remainder
  for (int byte = 0; byte < 256; ++byte) {
    const bool stops = byte < 0x20 || byte >= 0x80 || byte == ';' || byte == '=';
    for (int at = 0; at < kSize; ++at) {
      std::vector<char> text(kSize, 'a');
      text[at] = static_cast<char>(byte);
      const char* const found = skip_ascii_except<';', '='>(text.data(), text.data() + kSize);
      ASSERT_EQ(found - text.data(), stops ? at : kSize) << byte;
    }
  }
}

}  // namespace
}  // namespace vcp
