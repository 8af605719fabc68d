// SPDX-License-Identifier: Apache-2.0
#include "decode/data_segments.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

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

/// Returns the program's output, both unmodified and with its segments merged.
std::pair<std::string, std::string> outputs(const std::string& wat) {
  const std::string binary = assemble(wat);
  const auto joined = join_data_segments(binary);
  EXPECT_TRUE(joined);
  EXPECT_LT(joined->size(), binary.size() + 5'000);
  return {engine().execute(*load_binary(binary), {}).output,
          engine().execute(*load_binary(joined.value_or(binary)), {}).output};
}

TEST(DataSegments, JoinedOnesWriteTheSame) {
  std::string segments;
  std::string expected(4'096, '\0');
  for (int i = 0; i < 200; ++i) {
    const int offset = i * 7 % 200 * 20;  // in any order
    const std::string text = "<" + std::to_string(i) + ">";
    segments += segment(offset, text);
    expected.replace(static_cast<std::size_t>(offset), text.size(), text);
  }
  const auto [before, after] = outputs(program(segments));
  EXPECT_EQ(before, expected);
  EXPECT_EQ(after, expected);
}

TEST(DataSegments, LaterOnesWriteOverEarlierOnes) {
  std::string segments;
  for (int i = 0; i < 200; ++i)
    segments += segment(i * 3, std::string(10, static_cast<char>('a' + i % 26)));
  const auto [before, after] = outputs(program(segments));
  EXPECT_EQ(before, after);
}

TEST(DataSegments, NumbersThatCodeUsesStay) {
  std::string segments;
  for (int i = 0; i < 200; ++i) segments += segment(i * 8, "active");
  segments += "(data \"passive\")";
  const auto [before, after] = outputs(
      program(segments, 1, "(memory.init 200 (i32.const 2000) (i32.const 0) (i32.const 7))"));
  EXPECT_THAT(after, HasSubstr("passive"));
  EXPECT_EQ(before, after);
}

TEST(DataSegments, FarOnesAreNotFilledUp) {
  std::string segments;
  for (int i = 0; i < 300; ++i) segments += segment(i * 4'000'000, "far");
  const std::string binary = assemble(program(segments, 20'000));
  EXPECT_LT(join_data_segments(binary)->size(), binary.size() + 1'000);
}

TEST(DataSegments, OneThatDoesNotFitTrapsAsBefore) {
  std::string segments;
  for (int i = 0; i < 200; ++i) segments += segment(i * 8, "fits");
  const Outcome outcome = run(program(segments + segment(65'533, "four")));
  EXPECT_EQ(outcome.status, RunStatus::trap);
  EXPECT_THAT(outcome.detail, HasSubstr("out of bounds"));
}

TEST(DataSegments, FewAreLeftAlone) {
  EXPECT_FALSE(join_data_segments(assemble(program(segment(0, "a") + segment(10, "b")))));
}

}  // namespace
}  // namespace vcp::wasm
