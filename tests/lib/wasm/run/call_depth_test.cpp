// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "lib/wasm/sandbox.hpp"
#include "rewrite/counters.hpp"

namespace vcp::wasm {
namespace {

using testing::HasSubstr;

/// Each exported function has as many functions active at its deepest point as its argument says.
constexpr std::string_view kRecursions = R"((module
  (memory 1)
  (tag $error)
  (func $leaf)
  (func $down (export "down") (param i32)
    (br_if 0 (i32.eq (local.get 0) (i32.const 1)))
    (call $down (i32.sub (local.get 0) (i32.const 1))))
  (func $to_leaf (export "to_leaf") (param i32)
    (if (i32.eq (local.get 0) (i32.const 2)) (then (call $leaf) (return)))
    (call $to_leaf (i32.sub (local.get 0) (i32.const 1))))
  (func $tail (param i32 i32)
    (call $leaf)
    (if (local.get 1) (then (return_call $tail (local.get 0) (i32.sub (local.get 1) (i32.const 1)))))
    (return_call $down (local.get 0)))
  (func (export "after_tail_calls") (param i32) (return_call $tail (local.get 0) (i32.const 50000)))
  (func $fail (param i32)
    (if (i32.eqz (local.get 0)) (then (throw $error)))
    (call $fail (i32.sub (local.get 0) (i32.const 1))))
  (func (export "after_exception") (param i32)
    (block $caught (try_table (catch $error $caught) (call $fail (i32.const 100))))
    (call $down (i32.sub (local.get 0) (i32.const 1))))
  (func (export "after_returns") (param i32)
    (call $down (i32.const 100))
    (call $to_leaf (i32.const 100))
    (call $down (i32.sub (local.get 0) (i32.const 1))))))";

TEST(CallDepth, TheLimitIsExact) {
  for (const char* function :
       {"down", "to_leaf", "after_tail_calls", "after_exception", "after_returns"}) {
    const Outcome deepest = call(kRecursions, function, fmt::format("[{}]", kMaxCallDepth));
    EXPECT_EQ(deepest.status, RunStatus::ok) << function << ": " << deepest.detail;
    const Outcome deeper = call(kRecursions, function, fmt::format("[{}]", kMaxCallDepth + 1));
    EXPECT_EQ(deeper.status, RunStatus::stack_overflow) << function << ": " << deeper.detail;
  }
}

TEST(CallDepth, AnOverflowNamesTheLimitAndCostsAllGas) {
  const Outcome outcome =
      run(kRecursions, {.function = "down", .args = "[0]", .limits = {.gas = 1'000'000}});
  EXPECT_EQ(outcome.detail, "call stack exhausted in function 1 (down): calls may nest 20000 deep");
  EXPECT_EQ(outcome.gas_used, 1'000'000U);
}

TEST(CallDepth, FramesTooLargeForTheMachineAreItsFailure) {
  std::string loads;
  std::string stores;
  for (int i = 0; i < 500; ++i) {
    loads += fmt::format("(i32.const {0}) (v128.load (i32.const {0}))", 16 * i);
    stores += "(v128.store)";
  }
  const Outcome outcome =
      call("(module (memory 1) (func $f (export \"f\")" + loads + "(call $f)" + stores + "))", "f");
  EXPECT_EQ(outcome.status, RunStatus::node_error);
  EXPECT_THAT(outcome.detail, HasSubstr("this machine's stack"));
}

}  // namespace
}  // namespace vcp::wasm
