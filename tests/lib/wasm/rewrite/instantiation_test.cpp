// SPDX-License-Identifier: Apache-2.0
// Tests that instantiating a module costs the same gas as under the oracle, and has the same
// effect.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "lib/wasm/sandbox.hpp"
#include "oracle/adapter.hpp"
#include "oracle/comparison.hpp"

namespace vcp::wasm {
namespace {

/// Compares a module that has these fields, besides a memory, a table and a function `$f`.
void expect_same_instance(std::string_view fields) {
  SCOPED_TRACE(fields.substr(0, 300));
  const Comparison comparison(with_adapters(assemble(fmt::format(
      "(module (memory 200) (table 200 funcref) (func $f (export \"f\")) {})", fields))));
  const std::vector steps{Step{std::string(kStateFunction), std::vector(kAdapterWords, 0)}};
  EXPECT_TRUE(comparison.agrees({}));
  EXPECT_TRUE(comparison.agrees_on_script(steps));
}

std::string repeated(std::string_view text, int count) {
  std::string all;
  for (int i = 0; i < count; ++i) all.append(text);
  return all;
}

/// Returns data segments of three bytes that begin `stride` bytes apart, in descending order.
std::string spaced_segments(int count, int stride) {
  std::string all;
  while (count-- > 0) all += fmt::format("(data (i32.const {}) \"{:03}\")", count * stride, count);
  return all;
}

/// Wasmtime does not count all of its initialization unless something like this follows it.
constexpr std::string_view kStart = "(start $f)";

TEST(Instantiation, AgreesOnGlobals) {
  for (const std::string fields :
       {"", "(global i32 (i32.const 1)) (global (mut v128) (v128.const i64x2 1 2))",
        "(global f32 (f32.const -nan:0x1234)) (global funcref (ref.null func))",
        "(global funcref (ref.func $f))",
        "(global i64 (i64.mul (i64.const 3) (i64.add (i64.const 1) (i64.const 2))))"}) {
    expect_same_instance(fields);
    expect_same_instance(fields + std::string(kStart));
  }
}

TEST(Instantiation, AgreesOnElementSegments) {
  const std::string computed = "(elem (offset (i32.add (i32.const 1) (i32.const 2))) func ";
  const std::vector<std::string> cases{
      "(elem (i32.const 1) $f $f) (elem declare func $f)",
      "(elem func $f $f)",
      "(elem func) (elem funcref)",
      "(elem funcref (ref.func $f) (ref.null func)) (elem declare funcref (ref.func $f))",
      "(elem (i32.const 0) funcref (ref.func $f) (ref.null func))",
      "(elem (i32.const 0) $f)" + computed + "$f) (elem (i32.const 5) $f $f)",
      computed + repeated("$f ", 128) + ")",
      computed + repeated("$f ", 129) + ")",
      "(elem (i32.const 0) funcref " + repeated("(ref.func $f)", 129) + ")",
      "(elem (i32.const 200)) (elem (i32.const 199) $f $f)"};
  for (const std::string& fields : cases) {
    expect_same_instance(fields);
    expect_same_instance(fields + std::string(kStart));
  }
}

TEST(Instantiation, AgreesOnDataSegments) {
  for (const std::string_view fields :
       {R"((data "passive"))", R"((data (i32.const 0) ""))",
        R"((data (i32.const 1) "first") (data "passive") (data (i32.const 3) "second"))",
        R"((data (offset (i32.sub (i32.const 9) (i32.const 2))) "computed") (start $f))",
        R"((global i32 (i32.add (i32.const 1) (i32.const 1))) (data (i32.const 0) "after"))",
        R"((data (i32.const 0) "fits") (data (i32.const -1) "does not"))"}) {
    expect_same_instance(fields);
  }
}

TEST(Instantiation, AgreesOnManyDataSegments) {
  expect_same_instance(spaced_segments(100, 10));
  expect_same_instance(spaced_segments(101, 10));
  expect_same_instance(spaced_segments(101, 2) + R"((data "passive") (data (i32.const 999) ""))");
  expect_same_instance(spaced_segments(101, 10) +
                       R"((data (offset (i32.add (i32.const 1) (i32.const 1))) "computed"))");
  // With 128 segments, gaps of up to 262,144 bytes are bridged. The last of them begins at 126.
  for (const int gap : {262'144, 262'145}) {
    expect_same_instance(spaced_segments(127, 1) +
                         fmt::format("(data (i32.const {}) \"far\")", 126 + 3 + gap));
  }
}

TEST(Instantiation, AgreesOnStartFunctions) {
  for (const std::string_view body :
       {"(i32.store (i32.const 4) (memory.grow (i32.const 1))) (call $f)", "(unreachable)",
        "(drop (i32.load (i32.const -1)))"}) {
    expect_same_instance(
        fmt::format("(data (i32.const 0) \"data\") (func $start {}) (start $start)", body));
  }
}

}  // namespace
}  // namespace vcp::wasm
