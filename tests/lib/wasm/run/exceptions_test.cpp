// SPDX-License-Identifier: Apache-2.0
// Tests standard WebAssembly exceptions: they can be thrown and caught, and cannot be used to evade
// gas or memory limits.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "lib/wasm/sandbox.hpp"

namespace vcp::wasm {
namespace {

using testing::HasSubstr;

constexpr std::string_view kThrower = R"((module
  (memory (export "memory") 1)
  (tag $number (param i64))
  (func $work_and_throw (param $n i64)
    (local $i i64)
    (loop $again
      (local.set $i (i64.add (local.get $i) (i64.const 1)))
      (br_if $again (i64.lt_u (local.get $i) (local.get $n))))
    (throw $number (local.get $i)))
  (func (export "catch") (param $n i64) (result i64)
    (block $caught (result i64)
      (try_table (catch $number $caught) (call $work_and_throw (local.get $n)))
      (i64.const -1)))
  (func (export "catch_often") (param $times i64) (result i64)
    (local $sum i64)
    (loop $again
      (block $caught (result i64)
        (try_table (catch $number $caught) (call $work_and_throw (i64.const 1)))
        (i64.const 0))
      (local.set $sum (i64.add (local.get $sum)))
      (local.set $times (i64.sub (local.get $times) (i64.const 1)))
      (br_if $again (i64.gt_s (local.get $times) (i64.const 0))))
    (local.get $sum))
  (func (export "throw") (call $work_and_throw (i64.const 1)))))";

TEST(Exceptions, AreCaughtWithTheirValues) {
  const Outcome outcome = call(kThrower, "catch", "[7]");
  EXPECT_EQ(outcome.output, "[7]") << outcome.detail;
}

TEST(Exceptions, WorkBeforeThemIsPaidFor) {
  const Outcome little = call(kThrower, "catch", "[1]");
  const Outcome much = call(kThrower, "catch", "[100001]");
  EXPECT_GE(much.gas_used - little.gas_used, 400'000U);
}

TEST(Exceptions, GasIsExact) {
  const auto with_gas = [](std::uint64_t gas) {
    return run(kThrower, {.function = "catch_often", .args = "[50]", .limits = {.gas = gas}});
  };
  const Outcome free = with_gas(1'000'000);
  EXPECT_EQ(with_gas(free.gas_used).status, RunStatus::ok);
  EXPECT_EQ(with_gas(free.gas_used - 1).status, RunStatus::out_of_gas);
}

TEST(Exceptions, ThatNothingCatchesAreTraps) {
  const Outcome outcome = call(kThrower, "throw");
  EXPECT_EQ(outcome.status, RunStatus::trap);
  EXPECT_THAT(outcome.detail, HasSubstr("uncaught exception"));
}

TEST(Exceptions, ThatAreOverTakeNoMemory) {
  EXPECT_EQ(call(kThrower, "catch_often", "[100000]").output, "[100000]");
}

/// Holds an exception of 800 bytes in each frame.
constexpr std::string_view kHolder = R"((module (memory 1)
  (type $large (func (param
    i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64
    i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64
    i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64
    i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64 i64)))
  (tag $large (type $large))
  (func $make (result exnref)
    (block $caught (result exnref)
      (try_table (catch_all_ref $caught) (throw $large
        (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1)
        (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1)
        (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1)
        (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1)
        (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1)
        (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1)
        (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1)
        (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1)
        (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1)
        (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1)
        (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1)
        (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1)
        (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1)
        (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1)
        (i64.const 1) (i64.const 1)))
      (unreachable)))
  (func $hold (export "hold") (param $depth i32) (result i32)
    (local $held exnref)
    (if (i32.eqz (local.get $depth)) (then (return (i32.const 0))))
    (local.set $held (call $make))
    (i32.add
      (call $hold (i32.sub (local.get $depth) (i32.const 1)))
      (i32.eqz (ref.is_null (local.get $held)))))))";

TEST(Exceptions, ThatAreHeldHaveALimit) {
  EXPECT_EQ(call(kHolder, "hold", "[500]").output, "[500]");
  const Outcome first = call(kHolder, "hold", "[3000]");
  EXPECT_EQ(first.status, RunStatus::out_of_memory);
  EXPECT_THAT(first.detail, HasSubstr("exceptions"));
  EXPECT_EQ(call(kHolder, "hold", "[3000]").gas_used, first.gas_used);
}

TEST(Exceptions, TheirHeapIsNotTheProgramsMemory) {
  // Without a memory, every pointer is invalid, so WASI returns errno 21 (EFAULT).
  constexpr std::string_view kModule = R"((module
    (import "wasi_snapshot_preview1" "random_get" (func $random (param i32 i32) (result i32)))
    (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))
    (tag $e)
    (func (export "_start")
      (block $caught (try_table (catch $e $caught) (nop)))
      (call $exit (call $random (i32.const 0) (i32.const 8))))))";
  EXPECT_EQ(run(kModule).exit_code, 21);
}

TEST(Exceptions, CostGasForTheTimeThatTheyTake) {
  const Outcome once = call(kThrower, "catch_often", "[1]");
  const Outcome often = call(kThrower, "catch_often", "[101]");
  EXPECT_GE(often.gas_used - once.gas_used, 400'000U);
}

TEST(Exceptions, NeedAMemoryToBeChargedFor) {
  const auto info = inspect(assemble(R"((module (tag $e) (func (export "f") (throw $e))))"));
  ASSERT_FALSE(info);
  EXPECT_THAT(info.error().message, HasSubstr("needs an initial memory"));
}

TEST(Exceptions, TheProgramsMemoryWorksBesideThem) {
  constexpr std::string_view kModule = R"((module
    (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
    (memory (export "memory") 1)
    (tag $e)
    (func (export "_start")
      (block $caught (try_table (catch $e $caught) (throw $e)))
      (drop (memory.grow (i32.const 1)))
      (i32.store (i32.const 0) (i32.const 16))
      (i32.store (i32.const 4) (i32.const 2))
      (i32.store16 (i32.const 16) (i32.const 0x6b6f))
      (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8))))))";
  EXPECT_EQ(run(kModule).output, "ok");
}

TEST(Exceptions, OneThatLeavesTheStartFunctionIsTheProgramsFault) {
  const Outcome outcome = call(
      R"((module (memory 1) (tag $e) (func $start (throw $e)) (start $start) (func (export "f"))))",
      "f");
  EXPECT_EQ(outcome.status, RunStatus::trap);
  EXPECT_EQ(outcome.detail, "uncaught exception in the start function");
}

TEST(Exceptions, AreNoNumbersToCallWith) {
  const auto info = inspect(assemble(R"((module (func (export "f") (param exnref))))")).value();
  EXPECT_THAT(check_call(info, "f", "[1]").error().message, HasSubstr("exnref"));
}

TEST(Exceptions, ManyHandlersAtManyCallsAreRefused) {
  std::string wat = "(module (tag $e) (func $g) (func (export \"f\") ";
  for (int i = 0; i < 600; ++i) wat += "(block (try_table (catch $e 0) ";
  for (int i = 0; i < 600; ++i) wat += "(call $g)";
  for (int i = 0; i < 600; ++i) wat += "))";
  const auto info = inspect(assemble(wat + "))"));
  ASSERT_FALSE(info);
  EXPECT_THAT(info.error().message, HasSubstr("exception handlers"));
}

}  // namespace
}  // namespace vcp::wasm
