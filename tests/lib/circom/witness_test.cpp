// SPDX-License-Identifier: Apache-2.0
#include "vcp/circom/witness.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "calculator.hpp"
#include "lib/wasm/sandbox.hpp"

// Calculators that are wrong or hostile; tests/e2e/proofs/test_proofs.py runs one that circom made.

namespace vcp::circom {
namespace {

using ::testing::HasSubstr;

/// The witness by `calculator`, compiled as a node would.
Result<Witness> run(const Calculator& calculator, const std::string& inputs = R"({"a": 5})",
                    const wasm::CallLimits& limits = {.gas = 10'000'000}) {
  const auto allowed = imports();
  const auto module = wasm::load_binary(wasm::assemble(calculator.wat()), allowed);
  return calculate_witness(*module, inputs, limits);
}

std::string refusal(const Calculator& calculator) {
  const auto witness = run(calculator);
  return witness ? "(calculated)" : witness.error().message;
}

TEST(WitnessCalculator, GivesTheWitness) {
  const auto witness = run(Calculator());
  ASSERT_TRUE(witness) << witness.error().message;
  ASSERT_EQ(witness->wtns.size(), 12U + 12 + 40 + 12 + 64);
  EXPECT_EQ(witness->wtns[witness->wtns.size() - 64], 1);
  EXPECT_EQ(witness->wtns[witness->wtns.size() - 32], 5);
  EXPECT_GT(witness->gas_used, 0U);
}

TEST(WitnessCalculator, LogsNumbersAndText) {
  const Calculator calculator{.set = "(call $show) (call $show)"};
  EXPECT_EQ(run(calculator)->log, "5 5");
}

TEST(WitnessCalculator, MayImportPrintDebugAsThoseOfCircom220Do) {
  const Calculator calculator{
      .set = "(call $debug (i32.const 7))",
      .more_imports = R"((import "runtime" "printDebug" (func $debug (param i32))))"};
  EXPECT_TRUE(inspect_calculator(wasm::assemble(calculator.wat())));
  EXPECT_EQ(run(calculator)->log, "printDebug: 7\n");
}

TEST(WitnessCalculator, OfCircom1IsRefusedByName) {
  const std::string binary = wasm::assemble(R"((module (import "env" "memory" (memory 1))
      (func (export "getPRawPrime") (result i32) (i32.const 0))))");
  EXPECT_THAT(inspect_calculator(binary).error().message, HasSubstr("circom 1"));
}

TEST(WitnessCalculator, OverAnotherFieldIsRefused) {
  EXPECT_THAT(refusal(Calculator{.prime = "\\07"}), HasSubstr("a field other than BN254's"));
}

TEST(WitnessCalculator, ThatRefusesIsReported) {
  EXPECT_THAT(refusal(Calculator{.set = "(call $exception (i32.const 4))"}),
              HasSubstr("an assertion failed"));
  EXPECT_THAT(refusal(Calculator{.set = "(call $exception (i32.const -7))"}),
              HasSubstr("an unknown error"));
}

TEST(WitnessCalculator, ThatTrapsIsReported) {
  EXPECT_THAT(refusal(Calculator{.set = "unreachable"}), HasSubstr("the calculator trapped"));
}

TEST(WitnessCalculator, ALongLogLosesItsMiddle) {
  const Calculator calculator{.set = "(call $show) (call $show) (call $show)"};
  const auto witness = run(calculator, R"({"a": 5})", {.log_bytes = 2});
  ASSERT_TRUE(witness) << witness.error().message;
  EXPECT_EQ(witness->log, "55");
  EXPECT_EQ(witness->log_cut_at, 1U);
  EXPECT_EQ(witness->log_omitted, 3U);
}

TEST(WitnessCalculator, WithAMessageWithoutEndRunsOutOfGas) {
  const Calculator calculator{.set = "(call $error)", .message = "(i32.const 65)"};
  EXPECT_EQ(run(calculator).error().code, Code::too_large);
}

TEST(WitnessCalculator, WithAWitnessBeyondTheLimitIsRefused) {
  for (const char* size : {"32769", "2147483647", "-1"}) {
    EXPECT_THAT(refusal(Calculator{.witness_size = size}), HasSubstr("belongs to another circuit"))
        << size;
  }
}

TEST(WitnessCalculator, TellsTheSizeOfItsWitnessesWithoutARun) {
  EXPECT_EQ(witness_values(wasm::assemble(Calculator().wat())), 2U);
  EXPECT_EQ(witness_values(wasm::assemble("(module)")), std::nullopt);
  EXPECT_EQ(
      witness_values(wasm::assemble(Calculator{.witness_size = "1)(drop)(i32.const 2"}.wat())),
      std::nullopt);
}

TEST(WitnessCalculator, IsNotRunOnWrongInputs) {
  EXPECT_EQ(run(Calculator{.set = "unreachable"}, "[]").error().code, Code::invalid);
}

TEST(WitnessCalculator, GetsNoInputsWhoseReadingTakesMoreThanTheMemory) {
  const std::string malformed = "{" + std::string(1 << 20, ',');
  const wasm::CallLimits limits{.memory_bytes = std::uint64_t{64} << 20};
  EXPECT_EQ(run(Calculator(), malformed, limits).error().code, Code::no_space);
  EXPECT_EQ(run(Calculator(), malformed.substr(0, 1 << 10), limits).error().code, Code::malformed);
}

TEST(WitnessCalculator, HasTheMemoryThatReadingLeaves) {
  const wasm::CallLimits one_page{.memory_bytes = std::uint64_t{64} << 10};
  EXPECT_EQ(run(Calculator(), "{}", one_page).error().code, Code::no_space);
}

TEST(WitnessCalculator, WithoutAFunctionOfTheirsIsRefused) {
  const auto allowed = imports();
  const auto module = wasm::load_binary(wasm::assemble("(module)"), allowed);
  EXPECT_THAT(calculate_witness(*module, "{}", {}).error().message, HasSubstr("getFieldNumLen32"));
}

}  // namespace
}  // namespace vcp::circom
