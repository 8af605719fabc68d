// SPDX-License-Identifier: Apache-2.0
// Pauses programs at every kind of site, and compares them with their uninterrupted runs.
#include "oracle/pausing.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/wasm/sandbox.hpp"
#include "rewrite/pause/sites.hpp"
#include "rewrite/rewrite.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/wasm/decoder.hpp"
#include "vcp/wasm/sections.hpp"

namespace vcp::wasm {
namespace {

/// Returns a command with two more functions: $spin, which passes a few sites and returns its
/// argument, and $out, which appends a number to the memory.
std::string command_with(std::string_view fields) {
  return assemble(fmt::format(R"((module (memory 1 3) {}
    (global $written (mut i32) (i32.const 64))
    (func $spin (param i32) (result i32) (local $i i32)
      (loop (br_if 0 (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 1))) (i32.const 2))))
      (local.get 0))
    (func $out (param i32)
      (i32.store (global.get $written) (local.get 0))
      (global.set $written (i32.add (global.get $written) (i32.const 4))))))",
                              fields));
}

/// Expects that pauses change nothing, and that the command ends with `status`. Returns the number
/// of pauses without a state.
std::ptrdiff_t expect_unchanged(std::string_view fields, RunStatus status = RunStatus::ok,
                                const Invocation& invocation = {}) {
  PausedCommand command(command_with(fields), invocation);
  const Outcome outcome = command.run_uninterrupted().outcome.value();
  EXPECT_EQ(outcome.status, status) << outcome.detail;
  EXPECT_TRUE(command.is_unchanged_by_pauses());
  EXPECT_GT(command.pauses().size(), 2U);
  return std::ranges::count(command.pauses(), std::optional<std::string>(), &Snapshot::state);
}

constexpr std::string_view kNestedCode = R"(
  (func $pair (param i32) (result i64 f32)
    (i64.extend_i32_u (call $spin (local.get 0))) (f32.const 1.5))
  (func (export "_start") (local $i i32) (local $j i32) (local $unused i32)
    (local.set $unused (i32.const 77))
    (loop $outer
      (i32.const 1000)
      (local.get $i)
      (if (param i32) (result i32) (i32.and (local.get $i) (i32.const 1))
        (then (local.set $j (i32.const 3))
          (loop $inner (param i32) (result i32)
            (i32.add (call $spin (local.get $j)))
            (br_if $inner (local.tee $j (i32.sub (local.get $j) (i32.const 1))))))
        (else (block $b (param i32) (result i32)
          (block $a (param i32) (result i32)
            (br_table $a $b (call $spin (local.get $i))))
          (call $pair (i32.const 5)) (drop) (i32.wrap_i64) (i32.mul))))
      (if (param i32) (result i32) (local.get $i) (then (loop (param i32) (result i32) (i32.eqz))))
      (call $out (i32.add))
      (br_if $outer (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 1))) (i32.const 4))))))";

TEST(Pausing, KeepsOperandsAndLocalsInNestedBlocks) { EXPECT_EQ(expect_unchanged(kNestedCode), 0); }

TEST(Pausing, KeepsVectorsAndReferencesInFramesAndGlobals) {
  expect_unchanged(R"(
    (global $v (mut v128) (v128.const i64x2 1 2)) (global $f (mut funcref) (ref.null func))
    (global $constant i64 (i64.const 7)) (table 1 funcref) (elem declare func $spin $double)
    (func $double (param i32) (result i32) (i32.shl (local.get 0) (i32.const 1)))
    (func $pass (param v128 funcref exnref f64) (result v128 funcref)
      (drop (call $spin (i32.const 0))) (local.get 0) (local.get 1))
    (func (export "_start") (local $r funcref)
      (global.set $f (ref.func $double))
      (global.set $v (i64x2.splat (global.get $constant)))
      (call $pass (v128.const i32x4 1 2 3 -4) (ref.func $spin) (ref.null exn) (f64.const -0))
      (loop) (local.set $r) (loop)
      (global.set $v (i32x4.add (global.get $v)))
      (loop) (v128.store (i32.const 0) (global.get $v))
      (table.set (i32.const 0) (local.get $r))
      (call $out (call_indirect (param i32) (result i32) (i32.const 4) (i32.const 0)))
      (table.set (i32.const 0) (global.get $f))
      (call $out (call_indirect (param i32) (result i32) (i32.const 4) (i32.const 0)))))");
}

TEST(Pausing, RepeatsNoCallAfterATailCallOrAChangedTable) {
  expect_unchanged(R"(
    (table $t 1 5 funcref) (elem (i32.const 0) $first)
    (func $first (param i32) (result i32)
      (table.set $t (i32.const 0) (ref.null func))
      (drop (table.grow $t (ref.func $first) (i32.const 2)))
      (return_call $count (call $spin (local.get 0)) (i32.const 0)))
    (func $count (param i32 i32) (result i32)
      (if (i32.eqz (local.get 0)) (then (return (local.get 1))))
      (return_call $count (i32.sub (local.get 0) (i32.const 1)) (i32.add (local.get 1) (local.get 0))))
    (func (export "_start")
      (call $out (call_indirect (param i32) (result i32) (i32.const 5) (i32.const 0)))
      (call $out (call_indirect (param i32) (result i32) (i32.const 3) (i32.const 2)))
      (call $out (table.size $t))))");
}

TEST(Pausing, RemembersDroppedSegments) {
  for (const std::string_view use : {"(memory.init $d (i32.const 0) (i32.const 0) (i32.const 1))",
                                     "(table.init $e (i32.const 0) (i32.const 0) (i32.const 1))"}) {
    expect_unchanged(fmt::format(R"(
      (table 1 funcref) (data $d "abc") (elem $e func $spin)
      (func $use (loop) {0})
      (func (export "_start")
        (drop (call $spin (i32.const 0))) {0} (data.drop $d) (elem.drop $e)
        (drop (call $spin (i32.const 0))) (call $use)))",
                                 use),
                     RunStatus::trap);
  }
}

TEST(Pausing, ThrowsThroughResumedFrames) {
  EXPECT_EQ(expect_unchanged(R"(
    (tag $jump (param i32))
    (func $deep (param i32) (result i32)
      (if (i32.eqz (call $spin (local.get 0))) (then (throw $jump (i32.const 9))))
      (i32.add (i32.const 1) (call $deep (i32.sub (local.get 0) (i32.const 1)))))
    (func (export "_start") (local $round i32) (local $for_handler i32)
      (i32.const 100)
      (i32.const 0)
      (loop $again (param i32) (result i32)
        (call $out)
        (local.set $round (i32.add (local.get $round) (i32.const 1)))
        (call $out (local.get $for_handler))
        (try_table (result i32) (catch $jump $again)
          (local.set $for_handler (local.get $round))
          (loop (if (i32.lt_u (local.get $round) (i32.const 3))
            (then (drop (call $deep (local.get $round))))))
          (local.tee $for_handler (i32.const 0))))
      (call $out (i32.add))))"),
            0);
}

TEST(Pausing, GivesNoStateWhileAnExceptionIsHeld) {
  EXPECT_GT(expect_unchanged(R"(
    (tag $e (param i32))
    (func $caught (param i32) (result exnref)
      (block (result exnref)
        (try_table (catch_all_ref 0) (throw $e (call $spin (local.get 0)))) (unreachable)))
    (func $payload (param exnref) (result i32)
      (block (result i32)
        (try_table (catch $e 0) (loop (loop (throw_ref (local.get 0))))) (unreachable)))
    (func (export "_start") (local $held exnref)
      (local.set $held (call $caught (i32.const 1)))
      (call $caught (i32.const 2))
      (call $out (call $payload (call $caught (i32.const 3))))
      (call $out (call $payload))
      (call $out (call $payload (local.get $held)))
      (drop (call $spin (i32.const 0)))))"),
            5);
}

TEST(Pausing, EndsAsUsualAfterAResumedFrameFails) {
  for (const std::string_view failure :
       {"(throw $e)", "(unreachable)",
        "(drop (i32.rem_u (i32.const 1) (call $spin (i32.const 0))))"}) {
    expect_unchanged(fmt::format(R"((tag $e) (func $named (drop (call $spin (i32.const 0))) {})
                                    (func (export "_start") (call $named)))",
                                 failure),
                     RunStatus::trap);
  }
}

TEST(Pausing, AlsoPausesTheStartFunction) {
  constexpr std::string_view kFields = R"((tag $e) (start $first) (data (i32.const 0) "initial")
    (func $first (call $out (call $spin (i32.const 1))) {})
    (func (export "_start") (call $out (call $spin (i32.const 2)))))";
  expect_unchanged(fmt::format(kFields, ""));
  expect_unchanged(fmt::format(kFields, "(throw $e)"), RunStatus::trap);
}

TEST(Pausing, KeepsTheLimitOnCallDepth) {
  constexpr std::string_view kFields = R"(
    (func $down (param i32) (result i32)
      (if (result i32) (local.get 0)
        (then (i32.add (i32.const 1) (call $down (i32.sub (local.get 0) (i32.const 1)))))
        (else (i32.const 0))))
    (func (export "_start") (call $out (call $down (i32.const {})))))";
  for (const int calls : {19'998, 19'999}) {
    PausedCommand command(command_with(fmt::format(kFields, calls)));
    const Outcome expected = command.run_uninterrupted().outcome.value();
    EXPECT_EQ(expected.status, calls == 19'998 ? RunStatus::ok : RunStatus::stack_overflow);
    const Snapshot deep = command.run(nullptr, 100'000).value();
    const Outcome actual = command.run(&deep, UINT64_MAX).value().outcome.value();
    EXPECT_EQ(actual.status, expected.status);
    EXPECT_EQ(actual.gas_used, expected.gas_used);
  }
}

TEST(Pausing, RunsOutOfGasAtTheSameLimit) {
  const std::uint64_t gas = PausedCommand(command_with(kNestedCode)).run_uninterrupted().gas;
  expect_unchanged(kNestedCode, RunStatus::ok, {.limits = {.gas = gas}});
  expect_unchanged(kNestedCode, RunStatus::out_of_gas, {.limits = {.gas = gas - 1}});
  expect_unchanged(kNestedCode, RunStatus::out_of_gas, {.limits = {.gas = gas / 2}});
}

TEST(Pausing, IsStoppedByTheTimeLimit) {
  PausedCommand command(command_with(R"((func (export "_start") (loop (br 0))))"),
                        {.limits = {.gas = UINT64_MAX, .time = std::chrono::milliseconds(30)}});
  EXPECT_EQ(command.run(nullptr, UINT64_MAX).value().outcome.value().status, RunStatus::timeout);
}

TEST(Pausing, SavesOnlyThePayloadsOfNansThatCanBeSeen) {
  PausedCommand command(command_with(R"(
    (global $g (mut f64) (f64.const 0))
    (func (export "_start") (local $seen f64) (local $computed f64) (local $read f64) (local $v v128)
      (local.set $seen (f64.const -nan:0x123))
      (local.set $read (f64.const -nan:0x456))
      (local.set $computed (f64.div (f64.load (i32.const 0)) (f64.load (i32.const 0))))
      (local.set $v (f64x2.div (v128.load (i32.const 0)) (v128.load (i32.const 0))))
      (global.set $g (f64.div (f64.load (i32.const 0)) (f64.load (i32.const 0))))
      (loop)
      (f64.store (i32.const 8) (local.get $seen))
      (f64.store (i32.const 16) (f64.add (local.get $computed) (local.get $read)))
      (v128.store (i32.const 32) (f64x2.sqrt (local.get $v)))))"));
  ASSERT_TRUE(command.is_unchanged_by_pauses());
  Reader in(command.pauses().back().state.value());
  std::vector<std::uint64_t> words;
  while (!in.at_end()) words.push_back(in.fixed(8));
  constexpr std::uint64_t kNan = 0x7ff8'0000'0000'0000;
  using testing::_;
  EXPECT_THAT(words, testing::ElementsAre(_, _, _, kNan, 64U, _, 0xfff0'0000'0000'0123, kNan, kNan,
                                          kNan, kNan));
}

TEST(Pausing, HasOneSiteInARowOfLoops) {
  constexpr std::string_view kFields = R"((func (export "_start") (local $i i32)
    (loop $outer (loop) (loop) (loop $inner
      (call $out (call $spin (local.tee $i (i32.add (local.get $i) (i32.const 1)))))
      (br_if $inner (i32.and (local.get $i) (i32.const 1)))
      (br_if $outer (i32.lt_u (local.get $i) (i32.const 4)))))))";
  expect_unchanged(kFields);
  const std::string binary = command_with(kFields);
  const DecodedModule module = decode(binary).value();
  const auto sites = find_sites(PausePlan(module), 0, decode_function(module, 0)).sites;
  EXPECT_EQ(std::ranges::count(sites, SiteKind::loop, &Site::kind), 1);
}

TEST(Pausing, EndsTheAnalysisOfALongChainOfCopies) {
  constexpr int kLocals = 40;
  std::string code;
  for (int i = 0; i < kLocals; ++i) code += "(local i32)";
  code += "(loop (call $out (local.get 0))";
  for (int i = 0; i + 1 < kLocals; ++i)
    code += fmt::format("(local.set {} (local.get {}))", i, i + 1);
  expect_unchanged(fmt::format(R"((func (export "_start") {} (local.set {} (global.get $written))
    (br_if 0 (i32.lt_u (global.get $written) (i32.const 300))))))",
                               code, kLocals - 1));
}

// If this fails, stored states no longer fit: increment kMachineStateVersion.
TEST(Pausing, StatesKeepTheirBytes) {
  PausedCommand command(command_with(kNestedCode));
  ASSERT_TRUE(command.is_unchanged_by_pauses());
  std::string states;
  for (const Snapshot& pause : command.pauses()) states += pause.state.value();
  EXPECT_EQ(sha256(states).hex(),
            "36934bb13198f6e1cd90074b47ccd98e6a6b06218b6749f721be548e31e41d48");
}

TEST(Pausing, AForgedStateIsRefusedOrRunsWithinItsLimits) {
  const std::string binary = command_with(kNestedCode);
  PausedCommand command(binary, {.limits = {.gas = 2'000}});
  const Snapshot honest = command.run(nullptr, 45).value();
  const std::string state = honest.state.value();
  std::size_t accepted = 0;
  const auto try_state = [&](std::string bytes) {
    Snapshot forged = honest;
    forged.state = std::move(bytes);
    const auto ending = command.run(&forged, UINT64_MAX);
    EXPECT_TRUE(ending ? is_deterministic(ending->outcome.value().status)
                       : ending.error().code == Code::invalid);
    return ending.has_value();
  };
  for (std::size_t at = 0; at < state.size(); at += 8) {
    EXPECT_FALSE(try_state(state.substr(0, at)));
    for (std::size_t value = 0; value < binary.size(); ++value) {
      std::string bytes = state;
      bytes[at] = static_cast<char>(value);
      bytes[at + 1] = static_cast<char>(value >> 8);
      accepted += try_state(bytes) ? 1U : 0U;
    }
    EXPECT_FALSE(try_state(std::string(state).replace(at, 8, 8, '\xff')));
  }
  EXPECT_FALSE(try_state(state + std::string(8, '\0')));
  EXPECT_GT(accepted, 0U);
}

TEST(Pausing, RefusesFramesThatNestTooDeep) {
  PausedCommand command(command_with(R"((func $f (export "_start") (call $f)))"));
  Snapshot forged = command.run(nullptr, 3).value();  // a call, and the entry that it has reached
  std::string& state = forged.state.value();
  const std::string call = state.substr(state.size() - 16, 8);
  for (int frames = 2; frames < 20'000; ++frames) state.insert(state.size() - 8, call);
  EXPECT_EQ(command.run(&forged, UINT64_MAX).value().outcome.value().status,
            RunStatus::stack_overflow);
  state.insert(state.size() - 8, call);
  EXPECT_THAT(command.run(&forged, UINT64_MAX).error().message,
              testing::HasSubstr("nest too deep"));
}

TEST(Pausing, ValidationRefusesTooManyLiveValues) {
  std::string locals;
  std::string loops;
  std::string reads;
  std::string drops;
  for (int i = 0; i < 1'001; ++i) {
    locals += "(local i32)";
    loops += "(loop)";
    reads += fmt::format("(local.get {})", i);
    drops += "(drop)";
  }
  const auto refusal = [&locals](const std::string& code) {
    const std::string binary =
        command_with(fmt::format(R"((func (export "_start") {} {}))", locals, code));
    EXPECT_TRUE(compiler().validate(binary));
    const auto checked = compiler().validate(binary, Variant::pausable);
    return checked ? "" : checked.error().message;
  };
  EXPECT_THAT(refusal(loops + reads + drops), testing::HasSubstr("more than 1000000 values"));
  EXPECT_THAT(refusal(reads + "(loop)" + drops), testing::HasSubstr("1001 operands wait"));
  EXPECT_EQ(refusal(reads + drops + loops), "");
}

TEST(Pausing, OrdinaryModulesGainNoFunctionsOrTables) {
  const std::string binary = command_with(kNestedCode);
  const std::string rewritten = rewrite(binary).value().binary;
  EXPECT_EQ(find_section(rewritten, Section::functions).value().u32(),
            decode(binary).value().functions.size());
  EXPECT_FALSE(find_section(rewritten, Section::tables));
}

}  // namespace
}  // namespace vcp::wasm
