// SPDX-License-Identifier: Apache-2.0
#include "vcp/zk/hash_to_field.hpp"

#include <gtest/gtest.h>

#include "field/keccak.hpp"
#include "vcp/base/text/encoding.hpp"

namespace vcp::zk {
namespace {

// The sizes lie around the end of a block of Keccak. The values are from Go and gnark-crypto.
TEST(HashToField, AgreesWithGo) {
  struct Case {
    std::size_t size;
    std::string_view keccak;
    std::string_view gnark;
  };
  constexpr auto kCases = std::to_array<Case>({
      {.size = 0,
       .keccak = "c5d2460186f7233c927e7db2dcc703c0e500b653ca82273b7bfad8045d85a470",
       .gnark = "0cd710fca7c351e0f43221cbb4c4d2954de86c8e5bfd48f949cf791cec789074"},
      {.size = 135,
       .keccak = "e9cd15a85e4b32b79132637b22775876cc597d8be1d19d8daf42a46d2233f0f7",
       .gnark = "27dae00c39acb36a964a7ee0ed4fcfb55ec652dfd62aed700ed993fd349fc06d"},
      {.size = 136,
       .keccak = "520624732be0bc2eff4ca18c833d85f5783325cb37fc3d8ec1d385aa9a6fc7f8",
       .gnark = "248a1399ad0d5a75777732880a6bc823b800c1a02d48921f9aced3b6f4bec2fe"},
      {.size = 300,
       .keccak = "9f963e1f852972ab80d8e2b5af9488da0fc8183929e253b15abe4e69c3da7097",
       .gnark = "20cfc7d4d5b5744e57ac75f0308de1aa07e3ec32b1bf7c331b30ce1cfb8f81bc"},
  });
  for (const Case& each : kCases) {
    const std::string message(each.size, '\xa5');
    EXPECT_EQ(to_hex(keccak256(message)), each.keccak);
    EXPECT_EQ(to_hex(hash_to_field(HashToField::gnark_default, message).to_be()), each.gnark);
  }
}

}  // namespace
}  // namespace vcp::zk
