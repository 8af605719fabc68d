// SPDX-License-Identifier: Apache-2.0
// Counts the machine instructions of programs that try to get work done without paying gas for it.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/wasm/instruction_count.hpp"
#include "lib/wasm/sandbox.hpp"
#include "rewrite/rewrite.hpp"
#include "vcp/wasm/sections.hpp"

namespace vcp::wasm {
namespace {

/// Returns `count` copies of a text, in which {0} is the number of the copy.
std::string copies(int count, std::string_view text) {
  std::string all;
  for (int i = 0; i < count; ++i) all += fmt::format(fmt::runtime(text), i);
  return all;
}

/// Returns code that changes the i64 at the top of the stack in a way that has no shortcut.
std::string scrambling(int steps = 200) {
  return copies(steps, " i64.const 1{0}3 i64.mul i64.const 1 i64.xor ");
}

/// Returns code that gives the local `$a` a costly value.
std::string costly_a() { return "local.get $x" + scrambling() + "local.set $a "; }

constexpr std::string_view kUseA = "(global.set $g (i64.add (global.get $g) (local.get $a)))";
constexpr std::string_view kAgain =
    "(br_if $rounds (local.tee $n (i32.sub (local.get $n) (i32.const 1))))";

std::string rounds(std::string_view body) {
  return fmt::format("(loop $rounds {} {})", body, kAgain);
}

/// Returns a module whose function `f` has this body, and loops as often as its first argument
/// says.
std::string looping_module(const std::string& body) {
  return fmt::format(R"((module (global $g (mut i64) (i64.const 0)) (table 1 funcref)
    (func $nothing)
    (func (export "f") (param $n i32) (param $x i64) (param $yes i32) (param $no i32)
      (local $a i64) {})))",
                     body);
}

/// Checks what further rounds cost, so that the fixed work of a call does not count.
void expect_paid(const std::string& binary) {
  constexpr std::int64_t kMaxInstructionsPerGas = 6;
  const auto module = load_binary(binary);
  const auto gas_for = [&module](std::int64_t count) {
    const std::string args = fmt::format("[{}, 7, 1, 0]", count);
    const Outcome outcome = engine().execute(*module, {.function = "f", .args = args});
    EXPECT_EQ(outcome.status, RunStatus::ok) << outcome.detail;
    return static_cast<std::int64_t>(outcome.gas_used);
  };
  // The fixed work varies by some hundred instructions, which the rounds must outweigh.
  const std::int64_t many = 3 + 2'000 / (gas_for(2) - gas_for(1));
  const std::int64_t gas = gas_for(many) - gas_for(1);
  const std::int64_t instructions =
      count_instructions([&] { gas_for(many); }) - count_instructions([&] { gas_for(1); });
  EXPECT_GT(instructions, 0);
  EXPECT_LE(instructions, kMaxInstructionsPerGas * gas) << "for " << gas << " gas";
}

void expect_body_paid(const std::string& body) { expect_paid(assemble(looping_module(body))); }

// This rests on what Cranelift makes of the tuning, which a new version may change. The sum needs
// no NaN check, the scalar store a comparison and a jump, and the vector store no load of a
// constant. The counter and the gas count need no moves.
TEST(CountedWork, ATunedLoopHasNoNeedlessInstructions) {
  constexpr std::int64_t kRounds = 500;
  const auto module = load_binary(assemble(R"((module (memory 1 1)
    (func (export "f") (param $n i32) (local $x f64) (local $y f64)
      (loop
        (local.set $y (f64.neg (f64.add (local.get $x) (local.get $y))))
        (local.set $x (local.get $y))
        (f64.store (i32.const 0) (f64.add (f64.load (i32.const 0)) (local.get $x)))
        (v128.store (i32.const 16) (f64x2.sqrt (v128.load (i32.const 16))))
        (br_if 0 (i32.ne (local.tee $n (i32.add (local.get $n) (i32.const -1)))
                         (i32.const 1)))))))"));
  const auto run_from = [&module](std::int64_t first) {
    const std::string args = fmt::format("[{}]", first);
    EXPECT_EQ(engine().execute(*module, {.function = "f", .args = args}).status, RunStatus::ok);
  };
  run_from(2);
  const std::int64_t added =
      count_instructions([&] { run_from(2 + kRounds); }) - count_instructions([&] { run_from(2); });
  EXPECT_LE((added + kRounds / 2) / kRounds, 26);
}

TEST(CountedWork, IsPaidInALoopWithManyInvariants) {
  expect_body_paid(
      copies(40, "(local $v{0} i64)") +
      copies(40, "local.get $x i64.const {0} i64.rotl" + scrambling(50) + "local.set $v{0} ") +
      rounds("global.get $g " + copies(40, "local.get $v{0} i64.xor ") + "global.set $g"));
}

TEST(CountedWork, IsPaidIfTheInvariantIsAssignedToItself) {
  expect_body_paid(costly_a() + rounds(std::string(kUseA) + "(local.set $a (local.get $a))"));
}

TEST(CountedWork, IsPaidIfAnotherPathAssignsAConstantToTheInvariant) {
  expect_body_paid(costly_a() + "(if (local.get $no) (then (local.set $a (i64.const 0)) return))" +
                   rounds(kUseA));
}

TEST(CountedWork, IsPaidIfTheInvariantIsAParameterOfTheLoop) {
  expect_body_paid("local.get $x" + scrambling() + "loop $rounds (param i64) local.tee $a" +
                   std::string(kUseA) + std::string(kAgain) + "drop end");
}

/// Returns rounds that run `body`, and make an invariant local look like a variable.
std::string rounds_that_assign(std::string_view local, std::string_view body) {
  return rounds(fmt::format("{0} (local.set {1} (local.get {1}))", body, local));
}

TEST(CountedWork, IsPaidIfLabelsCutTheComputationIntoShortPieces) {
  const std::string step = "local.get $a i64.const 1{0}3 i64.mul i64.const 1 i64.xor local.set $a ";
  for (const std::string& piece :
       {step + "(block (br_if 0 (local.get $yes)) (global.set $g (i64.const {0})))",
        "(block " + step + "(br_if 0 (local.get $yes)) (global.set $g (i64.const {0})))",
        "(block " + step + "(br_table 0 0 (local.get $no)))",
        "(if (local.get $no) (then return) (else " + step + "))",
        "(block (try_table (catch_all 0) " + step + "(call $nothing)))"}) {
    SCOPED_TRACE(piece);
    expect_body_paid("(local.set $a (local.get $x))" + copies(60, piece) +
                     rounds_that_assign("$a", kUseA));
  }
}

TEST(CountedWork, IsPaidIfBlocksPassThePiecesOnAsResults) {
  expect_body_paid("local.get $x" +
                   copies(200,
                          "(block (param i64) (result i64) i64.const 1{0}3 i64.mul "
                          "i64.const 1 i64.xor (br 0))") +
                   "local.set $a" + rounds_that_assign("$a", kUseA));
}

TEST(CountedWork, IsPaidForFloatsVectorsAndReferences) {
  expect_body_paid("(local $v f64) (f64.convert_i64_s (local.get $x))" + copies(200, " f64.sqrt") +
                   " local.set $v" +
                   rounds_that_assign("$v",
                                      "(global.set $g (i64.add (global.get $g) "
                                      "(i64.reinterpret_f64 (local.get $v))))"));
  expect_body_paid("(local $v v128) (i64x2.splat (local.get $x))" + copies(200, " f32x4.sqrt") +
                   " local.set $v" +
                   rounds_that_assign("$v",
                                      "(global.set $g (i64.add (global.get $g) "
                                      "(i64x2.extract_lane 1 (local.get $v))))"));
  expect_body_paid("(local $v funcref) (table.get (i32.const 0)) (ref.null func) local.get $x" +
                   scrambling() + "i32.wrap_i64 select (result funcref) local.set $v" +
                   rounds("(table.set (i32.const 0) (local.get $v))"));
}

TEST(CountedWork, IsPaidIfManyBranchesUseTheSameValue) {
  expect_body_paid(rounds("(local.set $x (global.get $g)) local.get $x" + scrambling(50) +
                          "local.set $a" +
                          copies(60,
                                 "(if (i32.ne (local.get $no) (i32.const 1{0})) (then "
                                 "(global.set $g (local.get $a))))")));
}

TEST(CountedWork, IsPaidIfOnlyABranchThatLeavesTheLoopNeedsTheValue) {
  expect_body_paid(costly_a() + "(block $out" + rounds("(br_if $out (local.get $no))") +
                   "(local.set $a (i64.const 0)))" + std::string(kUseA));
}

TEST(CountedWork, IsPaidIfThatBranchNeedsManyCheapValues) {
  constexpr int kLocals = 1'100;
  expect_body_paid(copies(kLocals, "(local $v{0} i64)") +
                   copies(kLocals, "(local.set $v{0} (i64.mul (local.get $x) (i64.const 1{0}3)))") +
                   "(block $out" + rounds("(br_if $out (local.get $no))") +
                   copies(kLocals, "(local.set $v{0} (i64.const 0))") + ")" +
                   copies(kLocals, "(global.set $g (i64.xor (global.get $g) (local.get $v{0})))"));
}

TEST(CountedWork, IsPaidForRowsOfEmptyLoops) {
  expect_body_paid(rounds(copies(200, "(loop)")));
  expect_body_paid(rounds(copies(200, "(block (loop ") + copies(200, "))")));
}

TEST(CountedWork, IsPaidInAFunctionThatHasNoRoomForAnchors) {
  // The pass makes the unreachable square roots ten times as long, and the engine skips them.
  const auto with_padding = [](std::size_t nops) {
    return assemble(looping_module(costly_a() + rounds_that_assign("$a", kUseA) + "return " +
                                   copies(380'000, "f64.sqrt nop ") + "drop " +
                                   copies(static_cast<int>(nops), "nop ")));
  };
  const std::string small = with_padding(0);
  const RewrittenModule anchored = rewrite(small).value();
  ASSERT_TRUE(anchored.may_be_optimized);
  Reader code = find_section(anchored.binary, Section::code).value();
  code.u32();             // the number of functions
  code.take(code.u32());  // the first function
  const std::size_t size = code.u32();
  const std::string full = with_padding(kMaxRewrittenFunctionBytes - size + 1);
  ASSERT_FALSE(rewrite(full).value().may_be_optimized);
  expect_paid(full);
}

}  // namespace
}  // namespace vcp::wasm
