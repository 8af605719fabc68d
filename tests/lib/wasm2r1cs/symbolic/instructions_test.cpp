// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "lib/wasm/sandbox.hpp"
#include "lib/wasm2r1cs/simulated.hpp"

namespace vcp::wasm2r1cs {
namespace {

struct Case {
  std::string name;
  std::string type;  ///< the type of the parameters and the result
  std::string body;
  std::uint32_t most_rows;
};

/// The documented instruction costs, excluding 65 for the arguments and 1 for the result.
const std::vector<Case> kCases = {
    {"add", "i32", "(i32.add (local.get 0) (local.get 1))", 34},
    {"multiply", "i32", "(i32.mul (local.get 0) (local.get 1))", 66},
    {"exclusive_or", "i32", "(i32.xor (local.get 0) (local.get 1))", 32},
    {"shift_by_constant", "i32", "(i32.shr_u (local.get 0) (i32.const 3))", 0},
    {"rotate_by_unknown", "i32", "(i32.rotl (local.get 0) (local.get 1))", 70},
    {"shift_right_signed", "i32", "(i32.shr_s (local.get 0) (local.get 1))", 103},
    {"equal", "i32", "(i32.eq (local.get 0) (local.get 1))", 2},
    {"cancelled", "i32", "(i32.eqz (i32.sub (local.get 0) (local.get 0)))", 0},
    {"less", "i32", "(i32.lt_u (local.get 0) (local.get 1))", 34},
    {"less_signed", "i32", "(i32.lt_s (local.get 0) (local.get 1))", 34},
    {"divide", "i32", "(i32.div_u (local.get 0) (local.get 1))", 101},
    {"divide_signed", "i32", "(i32.div_s (local.get 0) (local.get 1))", 145},
    {"remainder_by_constant", "i32", "(i32.rem_u (local.get 0) (i32.const 10))", 40},
    {"leading_zeros", "i32", "(i32.clz (local.get 0))", 32},
    {"ones", "i32", "(i32.popcnt (local.get 0))", 0},
    {"select", "i32", "(select (local.get 0) (local.get 1) (i32.gt_u (local.get 0) (i32.const 9)))",
     35},
    {"multiply_i64", "i64", "(i64.mul (local.get 0) (local.get 1))", 101},
    {"divide_i64", "i64", "(i64.div_u (local.get 0) (local.get 1))", 197},
    {"load", "i32",
     "(i32.store (i32.const 4) (local.get 0)) (i32.store (i32.const 8) (local.get 1))"
     "(i32.load (i32.and (local.get 0) (i32.const 12)))",
     3},
    {"store", "i32",
     "(i32.store (i32.and (local.get 0) (i32.const 12)) (local.get 1)) (i32.load (i32.const 4))",
     2},
    {"minimum_and_maximum", "i32",
     "(i32.mul (select (local.get 0) (local.get 1) (i32.lt_u (local.get 0) (local.get 1)))"
     " (select (local.get 0) (local.get 1) (i32.gt_u (local.get 0) (local.get 1))))",
     102},
    {"bounded_index", "i32",
     "(if (result i32) (i32.lt_u (local.get 0) (i32.const 16))"
     " (then (i32.load8_u offset=7 (local.get 0))) (else (i32.const 5)))",
     42},
    {"table_of_256", "i32", "(i32.load8_u (i32.and (local.get 0) (i32.const 255)))", 37},
};

class Instructions : public testing::TestWithParam<Case> {
 protected:
  static Simulated circuit() {
    const auto& [name, type, body, rows] = GetParam();
    std::string table;
    for (unsigned i = 0; i < 256; ++i) table += fmt::format("\\{:02x}", i * i * 7 % 251);
    const std::string text = fmt::format(
        "(module (memory 1) (data (i32.const 0) \"{0}\")"
        " (func (export \"f\") (param {1} {1}) (result {1}) {2}))",
        table, type, body);
    return {wasm::assemble(text), {.function = "f"}};
  }

  static std::vector<std::vector<std::uint64_t>> arguments() {
    return {{0, 1}, {0xfffffff3, 7}, {77, 77}, {0x80000000, 0x7fffffff}, {1234567, 0x80000001}};
  }
};

TEST_P(Instructions, CostWhatTheDocumentationSays) {
  const unsigned width = GetParam().type == "i32" ? 32 : 64;
  EXPECT_LE(circuit().rows(), GetParam().most_rows + 2 * (width + 1) + 1);
}

TEST_P(Instructions, LeaveNoValueAChoice) {
  const Simulated made = circuit();
  for (const auto& one : arguments()) {
    const auto witness = made.run(one);
    ASSERT_EQ(witness.refusal, "");
    ASSERT_TRUE(made.satisfies(witness.values));
    EXPECT_EQ(made.find_freedom(witness.values), std::nullopt);
  }
}

TEST_P(Instructions, CatchALieWhateverFollowsFromIt) {
  const Simulated made = circuit();
  for (const auto& one : arguments()) EXPECT_EQ(made.find_lie(one, SIZE_MAX), std::nullopt);
}

INSTANTIATE_TEST_SUITE_P(All, Instructions, testing::ValuesIn(kCases),
                         [](const auto& one) { return one.param.name; });

}  // namespace
}  // namespace vcp::wasm2r1cs
