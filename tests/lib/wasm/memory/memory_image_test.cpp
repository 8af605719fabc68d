// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <random>
#include <string>

#include "lib/wasm/sandbox.hpp"

namespace vcp::wasm {
namespace {

using testing::HasSubstr;

/// A program that writes its first `size` bytes of memory.
std::string program(const std::string& segments, int pages = 1, const std::string& code = "") {
  return R"((module
    (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
    (memory (export "memory") )" +
         std::to_string(pages) + ")" + segments + R"(
    (func (export "_start") )" +
         code + R"(
      (i32.store (i32.const 60000) (i32.const 0))
      (i32.store (i32.const 60004) (i32.const 4096))
      (drop (call $write (i32.const 1) (i32.const 60000) (i32.const 1) (i32.const 60008))))))";
}

std::string segment(int offset, const std::string& text) {
  return "(data (i32.const " + std::to_string(offset) + ") \"" + text + "\")\n";
}

TEST(InitialMemory, HoldsSegmentsGivenInAnyOrder) {
  std::string segments;
  std::string expected(4'096, '\0');
  for (int i = 0; i < 200; ++i) {
    const int offset = i * 7 % 200 * 20;
    const std::string text = "<" + std::to_string(i) + ">";
    segments += segment(offset, text);
    expected.replace(static_cast<std::size_t>(offset), text.size(), text);
  }
  EXPECT_EQ(run(program(segments)).output, expected);
}

TEST(InitialMemory, LaterSegmentsOverwriteEarlierOnes) {
  const std::string output =
      run(program(segment(2, "aaaa") + segment(0, "bbb") + segment(5, "cc"))).output;
  EXPECT_EQ(output.substr(0, 7), "bbbaacc");
}

TEST(InitialMemory, PassiveSegmentsKeepTheirIndices) {
  std::string segments;
  for (int i = 0; i < 200; ++i) segments += segment(i * 8, "active");
  segments += "(data \"passive\")";
  const std::string copy = "(memory.init 200 (i32.const 2000) (i32.const 0) (i32.const 7))";
  EXPECT_THAT(run(program(segments, 1, copy)).output, HasSubstr("passive"));
}

TEST(InitialMemory, AnActiveSegmentIsEmptyAfterInstantiation) {
  const std::string copy = "(memory.init 0 (i32.const 0) (i32.const 0) (i32.const 1))";
  EXPECT_EQ(run(program(segment(0, "active"), 1, copy)).status, RunStatus::trap);
}

TEST(InitialMemory, GapsBetweenDistantSegmentsTakeNoRoom) {
  std::string segments = segment(0, std::string(2 << 20, 'x'));
  for (int i = 1; i < 300; ++i) segments += segment(i * 4'000'000, "far");
  EXPECT_LT(load(program(segments, 20'000))->image_bytes(), 3U << 20);
}

TEST(InitialMemory, ASegmentThatDoesNotFitTraps) {
  std::string segments;
  for (int i = 0; i < 200; ++i) segments += segment(i * 8, "fits");
  const Outcome outcome = run(program(segments + segment(65'533, "four")));
  EXPECT_EQ(outcome.status, RunStatus::trap);
  EXPECT_THAT(outcome.detail, HasSubstr("out of bounds"));
}

/// A module with 2 MiB of the letter x from address 100,000 on, which is enough to be mapped.
std::string large_module() {
  return "(module (memory 40)" + segment(100'000, std::string(2 << 20, 'x')) + R"(
    (func (export "swap") (param i32 i32) (result i32)
      (drop (memory.grow (i32.const 1)))
      (i32.load8_u (local.get 0))
      (i32.store8 (local.get 0) (local.get 1)))))";
}

TEST(InitialMemory, ALargeImageHasExactBounds) {
  const std::string module = large_module();
  EXPECT_EQ(call(module, "swap", "[99999, 1]").output, "[0]");
  EXPECT_EQ(call(module, "swap", "[100000, 1]").output, "[120]");
  EXPECT_EQ(call(module, "swap", "[2197151, 1]").output, "[120]");
  EXPECT_EQ(call(module, "swap", "[2197152, 1]").output, "[0]");
}

TEST(InitialMemory, NoCallSeesWhatAnotherWrote) {
  const std::string module = large_module();
  EXPECT_EQ(call(module, "swap", "[500000, 7]").output, "[120]");
  EXPECT_EQ(call(module, "swap", "[500000, 7]").output, "[120]");
}

/// A module whose `step` grows the memory and returns the sum of one byte in every 4 KiB. Then it
/// changes every `stride`-th of those bytes.
std::string scribbler(int pages, const std::string& segments) {
  return fmt::format("(module (memory {})", pages) + segments + R"(
    (func (export "step") (param $pages i32) (param $stride i32) (result i32)
      (local $at i32) (local $sum i32)
      (drop (memory.grow (local.get $pages)))
      (loop $next
        (local.set $sum (i32.add (local.get $sum) (i32.load8_u (local.get $at))))
        (if (i32.eqz (i32.rem_u (i32.shr_u (local.get $at) (i32.const 12)) (local.get $stride)))
          (then (i32.store8 (local.get $at) (i32.const 255))))
        (local.set $at (i32.add (local.get $at) (i32.const 4096)))
        (br_if $next (i32.lt_u (local.get $at) (i32.shl (memory.size) (i32.const 16)))))
      (local.get $sum))))";
}

TEST(InitialMemory, AReusedMemoryIsAsGoodAsNew) {
  const std::array modules = {scribbler(49, segment(1 << 20, std::string(2 << 20, 'a'))),
                              scribbler(49, segment(1 << 20, std::string(2 << 20, 'b')))};
  std::mt19937 random(1);
  for (int round = 0; round < 200; ++round) {
    const std::size_t which = random() % 4 / 3;
    // The largest size has too many written pages to be restored.
    const int pages = std::array{0, 3, 40, 150}[random() % 4];
    const auto arguments = fmt::format("[{}, {}]", pages, 1 + random() % 5);
    ASSERT_EQ(call(modules[which], "step", arguments).output,
              fmt::format("[{}]", 512 * ('a' + which)))
        << "in round " << round;
  }
}

TEST(InitialMemory, SmallProgramsSeeNothingOfEarlierCalls) {
  // The first calls of each size get cleared memories, and later ones get overwritten memories.
  for (const int pages : {1, 129, 2, 3, 200, 1}) {
    const std::string with_data = scribbler(pages, segment(4'096, "a"));
    const std::string without_data = scribbler(pages, "");
    for (const char* arguments : {"[0, 1]", "[2, 1]", "[2, 1]", "[0, 1]"}) {
      ASSERT_EQ(call(with_data, "step", arguments).output, "[97]") << pages << " pages";
      ASSERT_EQ(call(without_data, "step", arguments).output, "[0]") << pages << " pages";
    }
  }
}

TEST(InitialMemory, AReusedMemoryEndsAtItsInitialSize) {
  constexpr std::string_view kReader = R"((module (memory 2)
    (func (export "read") (param $pages i32) (result i32)
      (drop (memory.grow (local.get $pages)))
      (i32.load (i32.const 131072)))))";
  for (int round = 0; round < 3; ++round) {
    EXPECT_EQ(call(kReader, "read", "[1]").output, "[0]");
    EXPECT_EQ(call(kReader, "read", "[0]").status, RunStatus::trap);
  }
}

TEST(InitialMemory, TheNextModuleSeesNothingOfAnImage) {
  ASSERT_EQ(call(large_module(), "swap", "[500000, 7]").output, "[120]");
  constexpr std::string_view kEmpty = R"((module (memory 40)
    (func (export "read") (result i32) (i32.load (i32.const 500000)))))";
  EXPECT_EQ(call(kEmpty, "read").output, "[0]");
}

}  // namespace
}  // namespace vcp::wasm
