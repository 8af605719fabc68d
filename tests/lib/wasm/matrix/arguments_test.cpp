// SPDX-License-Identifier: Apache-2.0
#include "matrix/arguments.hpp"

#include <gtest/gtest.h>

#include <random>

#include "reference.hpp"

namespace vcp::wasm::matrix {
namespace {

constexpr std::int32_t kMostPositive = std::numeric_limits<std::int32_t>::max();
constexpr std::int32_t kMostNegative = std::numeric_limits<std::int32_t>::min();

/// Returns the arguments for a 2 x 3 by 3 x 4 product that ends at address 296.
Arguments valid_arguments() {
  return {.bits = 32, .m = 2, .n = 4, .k = 3, .a = {0, 3, 1}, .b = {64, 4, 1}, .c = {264, 4, 1}};
}

/// Returns the reason why the valid arguments are refused after a change.
std::string refusal_after(auto change) {
  Arguments arguments = valid_arguments();
  change(arguments);
  std::vector<std::uint8_t> memory(296);
  Pacer pacer([] { return false; });
  Result<> result = check(arguments, memory.size());
  if (result) result = compute(kPortable, arguments, memory, pacer);
  return result ? "" : result.error().message;
}

TEST(MatrixArguments, ARefusalNamesTheCause) {
  EXPECT_EQ(refusal_after([](Arguments&) {}), "");
  EXPECT_EQ(refusal_after([](Arguments& r) { r.bits = 16; }), "bits must be 32 or 64, not 16");
  EXPECT_EQ(refusal_after([](Arguments& r) { r.k = -1; }),
            "a size is negative: m = 2, n = 4, k = -1");
  EXPECT_EQ(refusal_after([](Arguments& r) { r.a.address = 2; }),
            "A (2 x 3 at address 2, with strides 3 and 1) is not aligned to 4 bytes");
  EXPECT_EQ(
      refusal_after([](Arguments& r) { r.c.address += 4; }),
      "C (2 x 4 at address 268, with strides 4 and 1) reaches outside the memory of 296 bytes");
  EXPECT_EQ(refusal_after([](Arguments& r) { r.c.row_stride = 3; }),
            "C (2 x 4 at address 264, with strides 3 and 1) overlaps itself: either its rows or "
            "its columns must lie apart");
  EXPECT_EQ(refusal_after([](Arguments& r) { r.c.address = 108; }),
            "C (2 x 4 at address 108, with strides 4 and 1) overlaps B (3 x 4 at address 64, with "
            "strides 4 and 1)");
}

TEST(MatrixArguments, ExtremeSizesAndStridesDoNotWrapAround) {
  for (const std::int32_t size : {2, 5, kMostPositive}) {
    for (const std::int32_t row_stride : {kMostNegative, 1 << 30, kMostPositive}) {
      for (const std::int32_t column_stride : {kMostNegative, 0, kMostPositive}) {
        Arguments arguments = valid_arguments();
        arguments.m = arguments.k = size;
        arguments.a = {0xfffffffc, row_stride, column_stride};
        const Result<> checked = check(arguments, std::size_t{1} << 32);
        ASSERT_FALSE(checked);
        EXPECT_TRUE(checked.error().message.starts_with("A "));
      }
    }
  }
}

TEST(MatrixArguments, AnEmptyMatrixMayHaveAnyAddress) {
  EXPECT_EQ(refusal_after([](Arguments& r) { r.k = 0, r.a.address = r.b.address = 0xffffffff; }),
            "");
}

TEST(MatrixArguments, BlocksOfOneMatrixMayInterleave) {
  // LU factorisation updates the trailing block of an 8 x 8 matrix from the blocks beside it.
  const auto block = [](std::uint32_t i, std::uint32_t j) {
    return Operand{4 * (i + 8 * j), 1, 8};
  };
  const Arguments update{32, 5, 5, 3, -1, block(3, 0), block(0, 3), 1, block(3, 3)};
  EXPECT_EQ(refusal_after([&](Arguments& r) { r = update; }), "");
}

TEST(MatrixArguments, ExactlyTheSafeArgumentsAreAccepted) {
  std::mt19937 random(1);
  std::vector<std::uint8_t> memory(512);
  for (std::uint8_t& byte : memory) byte = random() % 64;
  const auto below = [&random](int limit) { return static_cast<std::int32_t>(random() % limit); };
  const auto stride = [&] { return below(2) == 0 ? below(5) - 2 : below(25) - 12; };
  const auto operand = [&] { return Operand{8U * below(66), stride(), stride()}; };
  int accepted = 0;
  for (int i = 0; i < 20'000; ++i) {
    const Arguments given{32 << below(2), below(5),  below(5), below(5), 0.3,
                          operand(),      operand(), 0.7,      operand()};
    if (const Result<> checked = check(given, memory.size()); checked) {
      ++accepted;
      ASSERT_TRUE(reference::agrees(*supported_instruction_sets().front(), given, memory)) << i;
    } else if (reference::is_safe(given, std::ssize(memory))) {
      // Only a C whose rows and columns both interleave is refused although it is safe.
      const Index down = std::abs(given.c.row_stride);
      const Index across = std::abs(given.c.column_stride);
      ASSERT_TRUE(down <= (given.n - 1) * across && across <= (given.m - 1) * down) << i;
    }
  }
  EXPECT_GT(accepted, 5'000);
}

TEST(MatrixArguments, TheSearchForAnOverlapCanBeStopped) {
  std::vector<std::uint8_t> memory(1 << 22);
  // A has ten billion elements at even positions, and C lies between them at odd ones.
  const Arguments arguments{32, 100'000, 1, 100'000, 1, {0, 2, 2}, {0, 0, 0}, 0, {4, 2, 1}};
  ASSERT_TRUE(check(arguments, memory.size()));
  int checks = 0;
  Pacer pacer([&checks] { return ++checks > 0; });
  EXPECT_TRUE(compute(kPortable, arguments, memory, pacer));
  EXPECT_EQ(checks, 1);
}

TEST(MatrixArguments, GasCoversEveryElementAndMultiplyAdd) {
  const auto gas = [](std::int32_t bits, std::int32_t m, std::int32_t n, std::int32_t k) {
    return gas_for({.bits = bits, .m = m, .n = n, .k = k, .a = {}, .b = {}, .c = {}});
  };
  EXPECT_EQ(gas(32, 0, 0, 0), 256U);
  EXPECT_EQ(gas(32, 1'000, 1'000, 0), 256U + 1'000'000);
  EXPECT_EQ(gas(32, 10, 20, 40), 256U + 400 + 800 + 200 + 500);
  EXPECT_EQ(gas(64, 10, 20, 40), 256U + 400 + 800 + 200 + 1'000);
  EXPECT_GT(gas(64, kMostPositive, kMostPositive, 4), std::uint64_t{1} << 62);
  EXPECT_GT(gas(32, 1 << 22, 1 << 22, 1 << 22), std::uint64_t{1} << 62);
}

}  // namespace
}  // namespace vcp::wasm::matrix
