// SPDX-License-Identifier: Apache-2.0
// Tests where the pass makes the engine compute values, and that programs cannot notice it.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <string>
#include <string_view>
#include <vector>

#include "lib/wasm/sandbox.hpp"
#include "oracle/comparison.hpp"
#include "oracle/instructions.hpp"
#include "rewrite/opcodes.hpp"
#include "rewrite/placement/delayed_work.hpp"
#include "rewrite/placement/value_types.hpp"

namespace vcp::wasm {
namespace {

/// Returns code that applies `count` operations to the i32 at the top of the stack.
std::string operations(int count) {
  std::string code;
  for (int i = 0; i < count; ++i) code += " i32.popcnt ";
  return code;
}

std::string module_around(std::string_view body) {
  return assemble(fmt::format(R"((module (memory 1) (table 2 funcref) (elem (i32.const 0) 0)
    (data "") (tag $e) (global $g (mut i32) (i32.const 0))
    (func (export "f") (param $x i32) (result i32) (local $y i32) {})
    (func $pair (param i32) (result i32 f32) (local.get 0) (f32.const 1))
    (func $throw_if (param i32) (if (local.get 0) (then (throw $e))))))",
                              body));
}

std::vector<Anchor> anchors_in(std::string_view body) {
  const std::string binary = module_around(body);
  const DecodedModule module = decode(binary).value();
  return find_anchors(module, decode_function(module, 0));
}

TEST(Anchors, AreAddedOnlyAboveTheAllowance) {
  const auto with = [](int count) {
    return anchors_in("local.get $x" + operations(count) + "local.set $y (loop) local.get $y");
  };
  EXPECT_THAT(with(kMaxDelayedOperations), testing::IsEmpty());
  EXPECT_THAT(with(kMaxDelayedOperations + 1),
              testing::ElementsAre(Anchor{.before = kMaxDelayedOperations + 3, .local = 1}));
}

TEST(Anchors, AreNotAddedForValuesThatEndBeforeTheNextLabel) {
  EXPECT_THAT(anchors_in("local.get $x" + operations(50) +
                         "local.set $y (global.set $g (local.get $y)) (loop) local.get $x"),
              testing::IsEmpty());
}

TEST(Anchors, StayOutOfALoopWithoutLabels) {
  EXPECT_THAT(anchors_in("(block (br_if 0 (local.get $x)) (loop local.get $y" + operations(50) +
                         "(br_if 0 (local.tee $y)))) local.get $y"),
              testing::ElementsAre(Anchor{.before = 58, .local = 1}));
}

TEST(Anchors, KnowTheResultOfEveryNumericInstruction) {
  for (const NumericInstruction& each : numeric_instructions()) {
    if (!each.result) continue;
    const std::uint32_t prefix = each.opcode >> 16;
    const std::uint32_t rest = each.opcode & 0xffffU;
    const auto opcode = prefix == op::vector ? prefix : prefix << 8 | rest;
    const Instruction instruction{.opcode = static_cast<std::uint16_t>(opcode), .immediate = rest};
    EXPECT_EQ(result_type(instruction), *each.result) << std::hex << each.opcode;
  }
}

TEST(Anchors, OnTheStackChangeNeitherResultsNorGas) {
  // Each text turns a costly i32 into a value of some type, and that value back into an i32.
  const std::vector<std::pair<std::string_view, std::string_view>> conversions{
      {"{}", ""},
      {"{} i64.extend_i32_s", "i32.wrap_i64"},
      {"{} f32.convert_i32_s f32.neg f32.sqrt", "i32.reinterpret_f32"},
      {"{} f64.convert_i32_s", "i32.trunc_sat_f64_s"},
      {"{} i32x4.splat", "i32x4.extract_lane 1"},
      {"(ref.func 0) (table.get (i32.const 1)) {} select (result funcref)", "ref.is_null"},
      {"(ref.null exn) (ref.null exn) {} select (result exnref)", "ref.is_null"},
      {"(call $pair (i32.const 3)) (block (result f32) f32.const 2) {} select",
       "i32.reinterpret_f32 i32.add"},
      {"{} (memory.grow (i32.const 0)) (table.grow (ref.null func) (i32.const 0)) memory.size "
       "table.size (table.set (i32.const 1) (ref.null func)) nop (data.drop 0) "
       "(memory.fill (i32.const 0) (i32.const 1) (i32.const 2)) select i32.add i32.add",
       ""}};
  for (const auto& [there, back] : conversions) {
    for (const std::string_view label :
         {"(loop)", "(block (br_if 0 (local.get $x)))", "(if (local.get $x) (then nop))",
          "(block (try_table (catch_all 0) (call $throw_if (local.get $x))))"}) {
      const std::string body = fmt::format(fmt::runtime(there), "local.get $x" + operations(9)) +
                               fmt::format(" {} {}", label, back);
      SCOPED_TRACE(body);
      ASSERT_EQ(anchors_in(body).size(), 1U);
      const Comparison comparison(module_around(body));
      for (const int x : {0, 5}) EXPECT_TRUE(comparison.agrees(std::vector<Step>{{"f", {x}}}));
    }
  }
}

}  // namespace
}  // namespace vcp::wasm
