// SPDX-License-Identifier: Apache-2.0
// Tests that every kind of control flow costs the gas, and traps at the place, that the oracle
// does.
#include <gtest/gtest.h>

#include <cstdint>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "lib/wasm/sandbox.hpp"
#include "oracle/comparison.hpp"
#include "vcp/wasm/session.hpp"

namespace vcp::wasm {
namespace {

/// Calls each exported function with a few arguments, and under many limits.
void expect_agreement(std::string_view wat) {
  const std::string binary = assemble(wat);
  const Comparison comparison(binary);
  const ModuleInfo info = inspect(binary).value();
  for (const Export& item : info.exports) {
    if (item.kind != ExternKind::function) continue;
    for (const std::int32_t argument : {0, 1, 2, 5}) {
      EXPECT_TRUE(comparison.agrees_at_each_limit({item.name, {argument}}));
    }
  }
}

TEST(Metering, AgreesOnRowsOfLoopsThatShareACheck) {
  expect_agreement(R"((module (memory 1) (tag $e)
    (func (export "one after another") (param i32)
      (drop (local.get 0)) (loop) nop (block (loop)) (loop)
      (drop (i32.div_u (i32.const 1) (local.get 0))))
    (func (export "nested") (param i32)
      (loop $outer (block (loop $inner
        (br_if 1 (i32.eqz (local.get 0)))
        (local.set 0 (i32.sub (local.get 0) (i32.const 1)))
        (br_table $outer $inner (local.get 0))))))
    (func (export "from both arms") (param i32)
      (if (local.get 0) (then (loop)) (else (loop) (drop (i32.div_u (i32.const 1) (local.get 0)))))
      (loop))
    (func (export "before a trap") (param i32) (drop (local.get 0)) (loop) unreachable (loop))
    (func (export "catching") (param i32)
      (loop $again (loop
        (local.set 0 (i32.sub (local.get 0) (i32.const 1)))
        (try_table (catch_all $again)
          (if (i32.gt_s (local.get 0) (i32.const 0)) (then (throw $e)))))))))");
}

TEST(Metering, AgreesOnLoopsWhoseCountersArePinned) {
  expect_agreement(R"((module (type $f (func (param i32) (result i32)))
    (func (export "up") (type $f) (local $i i32)
      (loop (br_if 0 (i32.gt_u (local.get 0) (local.tee $i (i32.add (local.get $i) (i32.const 2))))))
      (local.get $i))
    (func (export "down, in 64 bits") (type $f) (local $i i64)
      (local.set $i (i64.extend_i32_u (local.get 0)))
      (loop (br_if 0 (i64.gt_s (local.tee $i (i64.add (local.get $i) (i64.const -1))) (i64.const 0))))
      (i32.wrap_i64 (local.get $i)))
    (func (export "into another local, with a value") (type $f) (local $next i32) (local $i i32)
      (local.get 0)
      (loop (type $f)
        (i32.mul (i32.const 3))
        (local.set $i (local.get $next))
        (block (br_if 0 (i32.and (local.get $i) (i32.const 1))) (br_if 0 (local.get 0)))
        (br_if 0 (i32.ne (local.tee $next (i32.add (local.get $i) (i32.const 1))) (i32.const 4))))
      (i32.add (local.get $i)))
    (func (export "unreachable") (type $f)
      (loop (return (local.get 0)) i32.const 1 i32.add local.tee 0 br_if 0) (i32.const 0))))");
}

TEST(Metering, AgreesOnBlocksAndBranches) {
  expect_agreement(R"((module
    (type $f (func (param i32) (result i32)))
    (func (export "empty") (param i32))
    (func (export "free") (param i32) nop block loop nop end end return)
    (func (export "if") (type $f)
      (if (local.get 0) (then (local.set 0 (i32.const 7)))) (local.get 0))
    (func (export "if with a parameter") (type $f)
      (i32.const 3) (local.get 0) (if (type $f) (then (i32.const 1) (i32.add))))
    (func (export "uneven else") (type $f)
      (if (result i32) (local.get 0)
        (then (i32.const 1)) (else (i32.mul (i32.const 2) (i32.eqz (local.get 0))))))
    (func (export "empty arms") (type $f) (if (local.get 0) (then) (else)) (i32.const 1))
    (func (export "br out of an if") (type $f)
      (if (local.get 0) (then (br_if 0 (i32.eq (local.get 0) (i32.const 1))) (drop (i32.const 1))))
      (if (local.get 0) (then (br 0)) (else (drop (i32.const 1)) (br 0)))
      (i32.const 1))
    (func (export "dear path first") (type $f)
      (block $join
        (block $cheap
          (br_if $cheap (local.get 0))
          (drop (i32.eqz (i32.eqz (i32.eqz (i32.eqz (i32.eqz (i32.eqz (local.get 0))))))))
          (br $join)))
      (local.get 0))
    (func (export "br to the function") (type $f)
      (br_if 0 (i32.const 1) (i32.eqz (local.get 0)))
      (block (br_if 0 (i32.eq (local.get 0) (i32.const 1))) (br 1 (i32.const 2))))
    (func (export "return") (type $f)
      (block (loop (if (local.get 0) (then (return (i32.const 1)))))) (i32.const 2))
    (func (export "br_table") (type $f)
      (block $c
        (block $b
          (block $a (br_if $c (i32.eq (local.get 0) (i32.const 5))) (br_table $a $b $c (local.get 0)))
          (local.set 0 (i32.const 10)))
        (local.set 0 (i32.add (local.get 0) (i32.const 20))))
      (local.get 0))
    (func (export "br_table to an if and the function") (type $f)
      (if (result i32) (local.get 0)
        (then (br_table 0 0 1 (i32.const 4) (local.get 0))) (else (i32.const 5)))
      (i32.popcnt))
    (func (export "br_table to an if without else") (type $f)
      (if (local.get 0) (then (block (br_table 0 0 1 (local.get 0))) (drop (i32.const 0))))
      (i32.const 1))))");
}

TEST(Metering, AgreesOnLoops) {
  expect_agreement(R"((module
    (type $f (func (param i32) (result i32)))
    (func (export "count down") (type $f) (local i32)
      (block (loop
        (br_if 1 (i32.eqz (local.get 0)))
        (local.set 0 (i32.sub (local.get 0) (i32.const 1)))
        (local.set 1 (i32.add (local.get 1) (local.get 0)))
        (br 0)))
      (local.get 1))
    (func (export "nested") (type $f) (local i32)
      (loop $outer
        (local.set 1 (local.get 0))
        (loop $inner
          (br_if $inner (i32.gt_s (local.tee 1 (i32.sub (local.get 1) (i32.const 2))) (i32.const 0))))
        (br_if $outer (i32.gt_s (local.tee 0 (i32.sub (local.get 0) (i32.const 1))) (i32.const 0))))
      (local.get 1))
    (func (export "with a parameter") (type $f)
      (local.get 0)
      (loop (type $f) (i32.const 1) (i32.shr_u) (local.tee 0) (br_if 0 (local.get 0))))
    (func (export "br_table") (type $f)
      (block $out (loop $again
        (local.set 0 (i32.add (local.get 0) (i32.const 1)))
        (br_table $again $again $again $out (local.get 0))))
      (local.get 0))
    (func (export "ends in a loop head") (param i32) (drop (local.get 0)) (loop))))");
}

TEST(Metering, AgreesOnCalls) {
  expect_agreement(R"((module
    (type $f (func (param i32) (result i32)))
    (table funcref (elem $recurse $tail $nothing))
    (func $nothing)
    (func $pair (param i32) (result i32 i64 f32)
      (br_if 0 (i32.const 1) (i64.const 2) (f32.const 3) (i32.eqz (local.get 0)))
      (if (i32.eq (local.get 0) (i32.const 1))
        (then (return (i32.const 4) (i64.const 5) (f32.const 6))))
      (block (param i32 i64 f32) (result i32 i64 f32) (br_table 0 0 0 1 (local.get 0))))
    (func (export "several results") (type $f) (call $pair (local.get 0)) drop drop)
    (func $recurse (export "recurse") (type $f)
      (if (result i32) (local.get 0)
        (then (i32.add (call $recurse (i32.sub (local.get 0) (i32.const 1))) (i32.const 2)))
        (else (call $nothing) (i32.const 0))))
    (func $tail (export "tail") (type $f)
      (if (i32.eqz (local.get 0)) (then (return_call $recurse (i32.const 1))))
      (return_call $tail (i32.sub (local.get 0) (i32.const 1))))
    (func (export "indirect") (type $f)
      (i32.eqz (call_indirect (type $f) (i32.const 2) (local.get 0))))
    (func (export "indirect tail") (type $f)
      (call $nothing)
      (return_call_indirect (type $f) (i32.const 2) (local.get 0)))))");
}

TEST(Metering, AgreesOnExceptions) {
  expect_agreement(R"((module
    (type $f (func (param i32) (result i32)))
    (memory 1)
    (tag $number (param i32))
    (tag $other)
    (func $throw_if (type $f)
      (if (i32.eq (local.get 0) (i32.const 1)) (then (throw $number (i32.const 7))))
      (if (i32.eq (local.get 0) (i32.const 2)) (then (throw $other)))
      (local.get 0))
    (func $deep (type $f) (i32.add (i32.const 1) (call $throw_if (local.get 0))))
    (func (export "uncaught") (type $f) (call $deep (local.get 0)))
    (func (export "to a block") (type $f)
      (block $caught (result i32)
        (try_table (result i32) (catch $number $caught) (i32.popcnt (call $deep (local.get 0)))))
      (call $deep (i32.const 0))
      (i32.add))
    (func (export "to a block that is also branched to") (type $f)
      (block $caught
        (br_if $caught (i32.eqz (local.get 0)))
        (try_table (catch_all $caught) (drop (call $deep (local.get 0))))
        (drop (i32.const 1)))
      (i32.const 1))
    (func (export "to a loop") (type $f)
      (loop $again
        (local.set 0 (i32.sub (local.get 0) (i32.const 1)))
        (try_table (catch_all $again) (drop (call $deep (local.get 0))))
        (br_if $again (i32.gt_s (local.get 0) (i32.const 0))))
      (local.get 0))
    (func $to_the_function (export "to the function") (type $f)
      (try_table (result i32) (catch $number 0) (call $deep (local.get 0))) (i32.eqz))
    (func (export "to an if") (type $f)
      (if (local.get 0) (then (try_table (catch_all 0) (drop (call $deep (local.get 0))))))
      (i32.const 1))
    (func (export "within one function") (type $f)
      (block $caught (result i32)
        (try_table (catch $number $caught)
          (if (local.get 0) (then (throw $number (local.get 0)))))
        (i32.const 9)))
    (func (export "rethrown") (type $f)
      (block $outer (result i32)
        (try_table (catch $number $outer)
          (block $inner (result exnref)
            (try_table (catch_all_ref $inner) (return (call $deep (local.get 0))))
            (unreachable))
          (throw_ref))
        (unreachable)))
    (func (export "out of a try_table") (type $f)
      (try_table (br_if 0 (local.get 0)) (drop (i32.const 0)))
      (block (try_table (catch_all 0) (return_call $throw_if (local.get 0))))
      (i32.const 3))
    (func (export "trap after a catch") (type $f)
      (drop (call $to_the_function (local.get 0)))
      (if (i32.eqz (local.get 0)) (then (throw $other)))
      (unreachable))))");
}

TEST(Metering, AgreesOnBulkMemoryInstructions) {
  expect_agreement(R"((module
    (memory (export "memory") 1 3)
    (data $passive "twenty bytes of data")
    (data $active (i32.const 8) "active")
    (func (export "fill") (param i32)
      (memory.fill (i32.const 1) (i32.const 7) (i32.mul (local.get 0) (i32.const 3))))
    (func (export "constant lengths") (param i32)
      (memory.fill (i32.const 0) (local.get 0) (i32.const 0))
      (memory.fill (i32.const 0) (local.get 0) (i32.const 128))
      (memory.copy (i32.const 300) (i32.const 0) (i32.const 129))
      (memory.copy (i32.const 500) (i32.const 0) (i32.const 16)))
    (func (export "copy") (param i32) (memory.copy (i32.const 9) (i32.const 8) (local.get 0)))
    (func (export "init") (param i32)
      (memory.init $passive (i32.const 40) (i32.const 17) (local.get 0))
      (data.drop $passive))
    (func (export "init from an active segment") (param i32)
      (memory.init $active (i32.const 40) (i32.const 0) (local.get 0)))
    (func (export "out of bounds") (param i32)
      (memory.fill (i32.const 65534) (i32.const 0) (local.get 0))
      (memory.copy (i32.const 65535) (i32.const 0) (i32.const 8)))
    (func (export "huge") (param i32)
      (if (local.get 0)
        (then (memory.fill (i32.const 0) (i32.const 0) (i32.sub (i32.const 0) (local.get 0)))))
      (memory.fill (i32.const 0) (i32.const 0) (i32.const -1)))
    (func (export "grow") (param i32) (result i32)
      (i32.add (memory.grow (local.get 0)) (i32.add (memory.grow (i32.const 1)) (memory.size))))
    (func (export "grow and trap") (param i32) (result i32)
      (i32.load (i32.shl (memory.grow (local.get 0)) (i32.const 20))))))");
}

TEST(Metering, AgreesOnTableInstructions) {
  expect_agreement(R"((module
    (table $small 4 7 funcref)
    (table $large 200 funcref)
    (elem $passive func $one $one $one)
    (func $one (result i32) (i32.const 1))
    (func (export "get and set") (param i32) (result i32)
      (table.set $small (i32.const 1) (ref.func $one))
      (ref.is_null (table.get $small (local.get 0))))
    (func (export "grow") (param i32) (result i32)
      (i32.add (table.grow $small (ref.null func) (local.get 0))
               (table.grow $small (ref.func $one) (i32.const 2)))
      (i32.add (table.grow $large (ref.null func) (i32.const 129)))
      (i32.add (table.size $small)))
    (func (export "fill") (param i32) (result i32)
      (table.fill $large (i32.const 50) (ref.func $one) (i32.const 150))
      (table.fill $small (i32.const 0) (ref.func $one) (local.get 0))
      (call_indirect $small (result i32) (i32.const 1)))
    (func (export "copy") (param i32)
      (table.copy $small $large (i32.const 0) (i32.const 0) (local.get 0))
      (table.copy $large $large (i32.const 1) (i32.const 0) (i32.const 3)))
    (func (export "init") (param i32)
      (table.init $small $passive (i32.const 0) (i32.const 0) (local.get 0))
      (elem.drop $passive)
      (table.init $small $passive (i32.const 0) (i32.const 0) (i32.const 0)))))");
}

TEST(Metering, AgreesOnTraps) {
  expect_agreement(R"((module
    (type $f (func (param i32) (result i32)))
    (memory 1 1)
    (func $named (export "unreachable") (type $f)
      (if (i32.eqz (local.get 0)) (then (unreachable)))
      (block (br_if 0 (i32.eq (local.get 0) (i32.const 1))) (unreachable))
      (i32.const 1))
    (func (export "nothing but unreachable") (param i32) (unreachable))
    (func (export "in a callee") (type $f) (i32.eqz (call $named (local.get 0))))
    (func (export "divide") (type $f)
      (i32.div_s (i32.const 0x80000000) (i32.sub (local.get 0) (i32.const 1))))
    (func (export "convert") (type $f)
      (i32.trunc_f32_u (f32.div (f32.const 0) (f32.convert_i32_u (local.get 0)))))
    (func (export "load") (type $f) (i32.load offset=65531 (local.get 0)))
    (func (export "store a float") (param i32)
      (f64.store offset=65527 (local.get 0) (f64.sqrt (f64.const -1))))
    (func (export "never in bounds") (type $f) (i32.load offset=0xffffffff (local.get 0)))
    (func (export "never in bounds after a branch") (param i32)
      (br_if 0 (i32.eqz (local.get 0)))
      (v128.store offset=65521 (local.get 0) (v128.const i64x2 0 0)))))");
}

TEST(Metering, ChargesNothingForUnreachableCode) {
  expect_agreement(R"((module
    (type $f (func (param i32) (result i32)))
    (memory 1)
    (tag $tag)
    (func $id (type $f) (local.get 0))
    (func (export "after br") (type $f)
      (block
        (br 0)
        (loop (br_if 0 (call $id (i32.const 1))))
        (if (i32.const 1) (then (br 1)) (else (memory.fill (i32.const 0) (i32.const 0) (i32.const 999))))
        (block (try_table (catch_all 0) (throw $tag)))
        (if (i32.const 1) (then))
        (br_table 0 0 (i32.const 0)))
      (local.get 0))
    (func (export "without operands") (type $f) (local f32 v128)
      (return (local.get 0))
      f32.add local.tee 1 f32.sqrt local.set 1 f64x2.mul local.set 2 select drop memory.copy
      memory.grow)
    (func (export "after an if whose arms both leave") (type $f)
      (block $out
        (if (local.get 0) (then (br $out)) (else (drop (i32.const 1)) (br $out)))
        (drop (call $id (i32.const 1))))
      (local.get 0))
    (func (export "in one arm") (type $f)
      (if (result i32) (local.get 0)
        (then (return (i32.const 1)) (i32.const 2) (i32.eqz)) (else (i32.const 3))))
    (func (export "after a block that never ends") (type $f)
      (block (block (loop (br 2))) (drop (i32.const 1))) (local.get 0))))");
}

TEST(Metering, StopsEndlessProgramsWhereTheOracleDoes) {
  const Comparison comparison(assemble(R"((module
    (memory 1)
    (tag $tag)
    (func (export "loop") (loop (br 0)))
    (func (export "br_table") (loop (br_table 0 0 (i32.const 0))))
    (func (export "throw") (loop (try_table (catch_all 0) (throw $tag))))
    (func $tail (export "tail") (return_call $tail))))"),
                              100'000);
  for (const char* function : {"loop", "br_table", "throw", "tail"}) {
    EXPECT_TRUE(comparison.agrees_at_each_limit({function}));
  }
}

TEST(Metering, AllowsTheDeepestRecursionThatTheOracleDoes) {
  const Comparison comparison(assemble(R"((module
    (global $left (mut i32) (i32.const 0))
    (func $smallest_frame
      (global.set $left (i32.sub (global.get $left) (i32.const 1)))
      (if (global.get $left) (then (call $smallest_frame))))
    (func (export "nest") (param i32) (global.set $left (local.get 0)) (call $smallest_frame))))"));
  const auto nest = [](std::int32_t depth) { return std::vector{Step{"nest", {depth}}}; };
  std::int32_t deepest = 0;
  for (std::int32_t bit = 1 << 16; bit > 0; bit /= 2) {
    if (comparison.expected(nest(deepest + bit)).outcome.status == RunStatus::ok) deepest += bit;
  }
  EXPECT_GT(deepest, 5'000);
  EXPECT_TRUE(comparison.agrees(nest(deepest)));
}

TEST(Metering, AStopEndsARecursionWhileItUnwinds) {
  std::string long_tail;
  for (int i = 0; i < 100; ++i) long_tail += "(drop (memory.grow (i32.const 0)))";
  const std::string binary = assemble(R"((module
    (import "host" "cancel" (func $cancel))
    (memory 1)
    (func $nest (export "nest") (param i32)
      (if (local.get 0)
        (then (call $nest (i32.sub (local.get 0) (i32.const 1)))) (else (call $cancel))))" +
                                      long_tail + "))");
  const Import cancel{.module = "host", .name = "cancel", .type = {}};
  std::stop_source source;
  Session session(*load_binary(binary, std::span(&cancel, 1)), {}, source.get_token(),
                  {{.import = cancel, .run = [&source](auto) { source.request_stop(); }}});
  EXPECT_FALSE(session.call("nest", {1'000}));
  const Outcome outcome = session.finish();
  EXPECT_EQ(outcome.status, RunStatus::cancelled);
  EXPECT_LT(outcome.gas_used, 10'000U);  // All the tails together would cost 200,000.
}

}  // namespace
}  // namespace vcp::wasm
