// SPDX-License-Identifier: Apache-2.0
// Tests that floats have the bits that they would have if every computed NaN were canonical.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "lib/wasm/sandbox.hpp"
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

// Each round moves the NaN one local further. The longer chains make the analysis give up, and the
// padding makes the function too large to be tuned.
TEST(RewrittenFloats, HaveTheOraclesBitsAfterManyRoundsOfCopies) {
  for (const auto& [length, padding] : {std::pair(3, 0), {40, 0}, {3, 150'000}}) {
    std::string code;
    for (int i = 0; i <= length; ++i) code += "(local f64)";
    for (int i = 0; i < padding; ++i) code += "nop ";
    code += "(loop (f64.store (i32.const 8) (f64.sqrt (local.get 1)))";
    for (int i = 1; i <= length; ++i) {
      code += fmt::format(
          "(local.set {0} (select (f64.neg (local.get {1})) (local.get {0}) (local.get 0)))", i,
          i + 1);
    }
    const Comparison comparison(assemble(fmt::format(R"((module (memory (export "memory") 1)
      (func (export "f") (param i32) {0}
          (local.set {1} (f64.div (local.get {1}) (f64.load (i32.const 16))))
          (br_if 0 (local.tee 0 (i32.sub (local.get 0) (i32.const 1)))))
        (f64.store (i32.const 0) (local.get 1)))))",
                                                     code, length + 1)));
    const Step step{.function = "f", .arguments = {50}};
    EXPECT_TRUE(comparison.agrees(std::span(&step, 1))) << length << ", " << padding;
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
