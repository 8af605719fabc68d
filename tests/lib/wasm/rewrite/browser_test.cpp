// SPDX-License-Identifier: Apache-2.0
// Tests what only the pass's variant for browsers does. Every Comparison covers the rest.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "lib/wasm/sandbox.hpp"
#include "oracle/comparison.hpp"

namespace vcp::wasm {
namespace {

TEST(BrowserVariant, RelaxedInstructionsAreDeterministicWhereProcessorsDiffer) {
  // Bytes of -128 overflow the dot products, and the others are NaNs, zeros and partial masks.
  constexpr std::string_view kOperands =
      R"(\80\80\80\80\80\80\80\80\00\80\00\80\7f\ff\11\90\00\00\c0\7f\00\00\00\80\00\00\00\4f\01\00\f8\ff)"
      R"(\00\00\80\3f\00\00\00\00\00\00\00\00\00\00\f0\41)";
  const std::pair<std::string_view, int> instructions[]{{"i8x16.relaxed_swizzle", 2},
                                                        {"i32x4.relaxed_trunc_f32x4_s", 1},
                                                        {"i32x4.relaxed_trunc_f32x4_u", 1},
                                                        {"i32x4.relaxed_trunc_f64x2_s_zero", 1},
                                                        {"i32x4.relaxed_trunc_f64x2_u_zero", 1},
                                                        {"i8x16.relaxed_laneselect", 3},
                                                        {"i16x8.relaxed_laneselect", 3},
                                                        {"i32x4.relaxed_laneselect", 3},
                                                        {"i64x2.relaxed_laneselect", 3},
                                                        {"f32x4.relaxed_min", 2},
                                                        {"f32x4.relaxed_max", 2},
                                                        {"f64x2.relaxed_min", 2},
                                                        {"f64x2.relaxed_max", 2},
                                                        {"i16x8.relaxed_q15mulr_s", 2},
                                                        {"i16x8.relaxed_dot_i8x16_i7x16_s", 2},
                                                        {"i32x4.relaxed_dot_i8x16_i7x16_add_s", 3}};
  std::string body;
  int address = 0;
  for (const auto& [name, operands] : instructions) {
    body += fmt::format("(i32.const {})", address += 64);
    for (int i = 0; i < operands; ++i) body += fmt::format("(v128.load (local.get {}))", i);
    body += fmt::format("{} v128.store", name);
  }
  const Comparison comparison(assemble(fmt::format(
      R"((module (memory (export "memory") 1) (data (i32.const 0) "{}")
           (func (export "f") (param i32 i32 i32) {})))",
      kOperands, body)));
  for (const int left : {0, 16, 32}) {
    for (const int right : {0, 16, 32}) {
      EXPECT_TRUE(comparison.agrees(std::vector<Step>{{"f", {left, right, 8}}}));
    }
  }
}

TEST(BrowserVariant, MemoriesAndTablesGrowToTheirLimitsOnly) {
  const Comparison comparison(assemble(R"((module (memory 1) (table 0 funcref) (table 1 3 funcref)
    (func (export "memory") (param i32) (result i32) (memory.grow (local.get 0)))
    (func (export "table") (param i32) (result i32) (table.grow 0 (ref.null func) (local.get 0)))
    (func (export "small") (param i32) (result i32) (table.grow 1 (ref.null func) (local.get 0)))))"));
  const std::vector<Step> steps{{"memory", {4'096}},    {"memory", {-1}}, {"memory", {4'095}},
                                {"memory", {0}},        {"memory", {1}},  {"table", {1'000'001}},
                                {"table", {1'000'000}}, {"table", {1}},   {"small", {3}},
                                {"small", {2}}};
  EXPECT_EQ(comparison.expected(steps).results,
            std::vector({-1, -1, 1, 4'096, -1, -1, 0, -1, -1, 1}));
  EXPECT_TRUE(comparison.agrees(steps));
}

TEST(BrowserVariant, TheProgramMayExportTheAddedNames) {
  const Comparison comparison(assemble(R"((module (global (export "trap") i32 (i32.const 1))
    (func (export "gas") (export "start") (result i32) (global.get 0))))"));
  EXPECT_TRUE(comparison.agrees(std::vector<Step>{{"gas"}, {"start"}}));
}

/// Returns how a program ends that throws `count` exceptions at a handler.
RunStatus after_throws(std::string_view handler, std::int32_t count) {
  const BrowserVariant variant(assemble(fmt::format(R"((module (memory 1) (tag)
    (func (export "f") (param i32)
      (loop $again
        {}
        (br_if $again (local.tee 0 (i32.sub (local.get 0) (i32.const 1))))))))",
                                                    handler)));
  return variant.run(std::vector<Step>{{"f", {count}}}, 100'000'000).outcome.status;
}

TEST(BrowserVariant, GivesUpOnlyIfThrownExceptionsMightAllBeHeld) {
  constexpr std::string_view kForgets = "(block (try_table (catch 0 0) (throw 0)))";
  constexpr std::string_view kHolds =
      "(drop (block (result exnref) (try_table (catch_all_ref 0) (throw 0)) (unreachable)))";
  EXPECT_EQ(after_throws(kForgets, 4'097), RunStatus::ok);
  EXPECT_EQ(after_throws(kHolds, 4'096), RunStatus::ok);
  EXPECT_EQ(after_throws(kHolds, 4'097), RunStatus::handed_back);
}

}  // namespace
}  // namespace vcp::wasm
