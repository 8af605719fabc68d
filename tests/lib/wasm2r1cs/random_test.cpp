// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "calls.hpp"
#include "lib/wasm/sandbox.hpp"
#include "random_module.hpp"
#include "simulated.hpp"

namespace vcp::wasm2r1cs {
namespace {

/// The type of every generated function.
const wasm::FunctionType kType = {.params = {wasm::ValueType::i32, wasm::ValueType::i64},
                                  .results = {wasm::ValueType::i64}};

const std::vector<Numbers> kArguments = {{0, 0},
                                         {3, 5},
                                         {0xffffffff, ~std::uint64_t{0}},
                                         {0x80000000, std::uint64_t{1} << 63},
                                         {0x7fffffff, 0x123456789abcdef0}};

TEST(Divisions, TrapAsInTheSandbox) {
  for (const std::string_view name : {"div_s", "rem_s", "div_u", "rem_u"}) {
    const std::string binary = wasm::assemble(fmt::format(
        "(module (func $f (export \"f\") (param i32 i64) (result i64)"
        " (i64.{0} (i64.extend_i32_s (i32.{0} (local.get 0) (i32.wrap_i64 (local.get 1))))"
        " (local.get 1))))",
        name));
    const Simulated circuit(binary, {.function = "f"});
    for (const std::uint64_t divisor : {~std::uint64_t{0}, std::uint64_t{0}, std::uint64_t{1}}) {
      for (const std::uint64_t number : {0x80000000U, 5U, 0U}) {
        const Numbers arguments{number, divisor};
        EXPECT_EQ(prove(circuit, kType, arguments), run(binary, "f", arguments)) << name;
      }
    }
  }
}

class RandomFunctions : public testing::TestWithParam<std::tuple<unsigned, std::uint32_t>> {};

TEST_P(RandomFunctions, GiveTheResultsAndTrapsOfTheSandbox) {
  constexpr unsigned kFunctions = 25;
  const auto [seed, revision] = GetParam();
  const std::string binary = wasm::assemble(random_module(seed, kFunctions));
  unsigned proved = 0;
  for (unsigned i = 0; i < kFunctions; ++i) {
    const std::string function = fmt::format("f{}", i);
    SCOPED_TRACE(fmt::format("{} of module {}", function, seed));
    try {
      const Simulated circuit(
          binary, {.function = function, .max_constraints = 200'000, .revision = revision});
      for (const Numbers& arguments : kArguments) {
        const std::string result = run(binary, function, arguments);
        EXPECT_EQ(prove(circuit, kType, arguments), result);
        if (result.starts_with('[')) {
          EXPECT_EQ(circuit.find_lie(arguments, 10), std::nullopt);
        }
      }
      ++proved;
    } catch (const wasm::Refusal& refusal) {
      const std::string& message = refusal.error.message;
      if (refusal.error.code == Code::too_large) continue;
      ASSERT_TRUE(message.starts_with("the program traps whatever its arguments are")) << message;
      for (const Numbers& arguments : kArguments) {
        EXPECT_FALSE(run(binary, function, arguments).starts_with("["));
      }
    }
  }
  EXPECT_GE(proved, kFunctions / 2);
}

INSTANTIATE_TEST_SUITE_P(Seeds, RandomFunctions,
                         testing::Combine(testing::Range(0U, random_modules()),
                                          testing::Values(1U, 2U)));

}  // namespace
}  // namespace vcp::wasm2r1cs
