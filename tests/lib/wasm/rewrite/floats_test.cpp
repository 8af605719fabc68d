// SPDX-License-Identifier: Apache-2.0
// Tests that floats have the bits that they would have if every computed NaN were canonical.
#include <gtest/gtest.h>

#include <algorithm>

#include "oracle/comparison.hpp"
#include "oracle/float_programs.hpp"
#include "oracle/instructions.hpp"

namespace vcp::wasm {
namespace {

TEST(RewrittenFloats, TheTestsKnowEveryInstructionOfTheSpecification) {
  const auto with_prefix = [](std::uint32_t prefix) {
    return std::ranges::count_if(numeric_instructions(), [prefix](const auto& instruction) {
      return instruction.opcode >> 16 == prefix;
    });
  };
  EXPECT_EQ(with_prefix(0), 23 + 128);  // loads and stores, and arithmetic
  EXPECT_EQ(with_prefix(0xfc), 8);
  EXPECT_EQ(with_prefix(0xfd), 236 + 20);  // SIMD and relaxed SIMD
}

TEST(RewrittenFloats, HaveTheOraclesBitsAroundEveryInstruction) {
  const FloatPrograms programs = float_program_for_each_instruction();
  const Comparison comparison(programs.binary);
  for (const std::string& function : programs.functions) {
    EXPECT_TRUE(comparison.agrees_on_script(float_steps(function)));
  }
}

TEST(RewrittenFloats, HaveTheOraclesBitsInRandomPrograms) {
  const FloatPrograms programs = random_float_programs(0, 100);
  const Comparison comparison(programs.binary);
  for (const std::string& function : programs.functions) {
    ASSERT_EQ(comparison.expected(float_steps(function)).outcome.status, RunStatus::ok);
    EXPECT_TRUE(comparison.agrees(float_steps(function)));
  }
}

}  // namespace
}  // namespace vcp::wasm
