// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <string>

#include "lib/wasm/sandbox.hpp"

namespace vcp::wasm {
namespace {

/// A failed assertion as the AssemblyScript compiler emits it, with length-prefixed UTF-16 strings.
constexpr std::string_view kModule = R"((module
  (import "env" "abort" (func $abort (param i32 i32 i32 i32)))
  (memory (export "memory") 1)
  (data (i32.const 12) "\0a\00\00\00z\00\fc\00=\00\3d\d8\00\de")
  (data (i32.const 60) "\08\00\00\00a\00.\00t\00s\00")
  (func (export "fail") (call $abort (i32.const 16) (i32.const 64) (i32.const 12) (i32.const 5)))
  (func (export "fail_wrongly") (call $abort (i32.const -8) (i32.const 0) (i32.const 1) (i32.const 2)))
  (func (export "add") (param i32 i32) (result i32) (i32.add (local.get 0) (local.get 1)))))";

TEST(AssemblyScript, AbortIsATrapWithItsMessage) {
  const Outcome outcome = call(kModule, "fail");
  EXPECT_EQ(outcome.status, RunStatus::trap);
  EXPECT_EQ(outcome.detail, "abort: zü=😀 in a.ts:12:5");
}

TEST(AssemblyScript, StringsThatAreNotInMemoryAreLeftOut) {
  const Outcome outcome = call(kModule, "fail_wrongly");
  EXPECT_EQ(outcome.status, RunStatus::trap);
  EXPECT_EQ(outcome.detail, "abort: no message in ?:1:2");
}

TEST(AssemblyScript, FunctionsOfNumbersCanBeCalledBesideIt) {
  EXPECT_EQ(call(kModule, "add", "[2, 3]").output, "[5]");
}

}  // namespace
}  // namespace vcp::wasm
