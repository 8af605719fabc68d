// SPDX-License-Identifier: Apache-2.0
// Gas must bound the work of a call, however the compiler moves code. Each of these programs does
// twenty million cheap rounds. Were the multiplications part of a round, it would reach its time
// limit on any machine.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>

#include "lib/wasm/sandbox.hpp"

namespace vcp::wasm {
namespace {

/// Returns code that changes the local `$a` by a long chain of multiplications.
std::string multiplications() {
  std::string code;
  for (int i = 0; i < 10'000; ++i) {
    code += fmt::format(
        "(local.set $a (i64.xor (i64.mul (local.get $a) (i64.const {})) (i64.const 1)))",
        2 * i + 3);
  }
  return code;
}

Outcome run_rounds(const std::string& before, const std::string& round) {
  return call(fmt::format(R"((module (global $g (mut i64) (i64.const 0))
    (func (export "f") (param $n i64) (param $a i64) (param $never i32) (local $i i32)
      {}
      (loop $rounds
        {}
        (br_if $rounds (i64.ne (local.tee $n (i64.sub (local.get $n) (i64.const 1)))
                               (i64.const 0)))))))",
                          before, round),
              "f", "[20000000, 7, 0]");
}

TEST(UnpaidWork, IsNotHoistedOutOfABranchThatIsNeverTaken) {
  const Outcome outcome = run_rounds("", fmt::format(R"(
    (local.set $i (i32.const 2))
    (loop $inner
      (if (local.get $never)
        (then (local.set $a (local.get $n)) {} (global.set $g (local.get $a))))
      (br_if $inner (local.tee $i (i32.sub (local.get $i) (i32.const 1))))))",
                                                     multiplications()));
  EXPECT_EQ(outcome.status, RunStatus::ok) << outcome.detail;
}

TEST(UnpaidWork, IsNotMovedIntoTheLoopThatUsesItsResult) {
  const Outcome outcome =
      run_rounds(multiplications() + "(local.set $i (i32.wrap_i64 (local.get $n)))",
                 "(global.set $g (i64.add (i64.xor (global.get $g) (local.get $a))"
                 "                        (i64.extend_i32_u (local.get $i))))");
  EXPECT_EQ(outcome.status, RunStatus::ok) << outcome.detail;
}

}  // namespace
}  // namespace vcp::wasm
