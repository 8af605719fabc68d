// SPDX-License-Identifier: Apache-2.0
// Calculators of circom 2.0.0 to 2.0.3, which have fewer functions.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/wasm/sandbox.hpp"
#include "vcp/circom/witness.hpp"
#include "vcp/wasm/session.hpp"

namespace vcp::circom {
namespace {

using ::testing::HasSubstr;

std::uint64_t hash_of(std::string_view name) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char c : name) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  return hash;
}

/// An integer in the data of a module.
std::string data(std::uint64_t value, int bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (; bytes > 0; --bytes, value >>= 8) {
    text += {'\\', kDigits[value >> 4 & 15], kDigits[value & 15]};
  }
  return text;
}

/// Returns a calculator whose witness is the constant 1 followed by the inputs a[2] and b. It uses
/// the memory layout of these versions: the shared number, the signal table 8 bytes after it, and
/// the count of missing values 5120 bytes after the table's start. `at_end` runs when no value is
/// missing.
std::string old_calculator(const std::string& at_end = "") {
  return R"((module
      (import "runtime" "exceptionHandler" (func $exception (param i32)))
      (import "runtime" "showSharedRWMemory" (func $show))
      (memory (export "memory") 1)
      (data (i32.const 52) ")" +
         data(hash_of("b"), 8) + data(3, 4) + data(hash_of("a"), 8) + data(1, 4) + R"(")
      (data (i32.const 8000) "\01\00\00\f0\93\f5\e1\43\91\70\b9\79\48\e8\33\28\5d\58\81\81\b6\45\50\b8\29\a0\31\e1\72\4e\64\30")
      (data (i32.const 8100) "\01")
      (data (i32.const 9000) "line 7\00")
      (global $read (mut i32) (i32.const 9000))
      (func $signal (param $i i32) (result i32)
        (i32.add (i32.const 8100) (i32.mul (local.get $i) (i32.const 32))))
      (func (export "getFieldNumLen32") (result i32) (i32.const 8))
      (func (export "getSharedRWMemoryStart") (result i32) (i32.const 0))
      (func (export "getRawPrime")
        (memory.copy (i32.const 0) (i32.const 8000) (i32.const 32)))
      (func (export "init") (param i32) (i32.store (i32.const 5160) (i32.const 3)))
      (func (export "setInputSignal") (param $high i32) (param $low i32) (param $i i32)
        (memory.copy
          (call $signal
            (i32.add (local.get $i)
                     (select (i32.const 1) (i32.const 3)
                             (i32.eq (local.get $low) (i32.load (i32.const 64))))))
          (i32.const 0) (i32.const 32))
        (i32.store (i32.const 5160) (i32.sub (i32.load (i32.const 5160)) (i32.const 1)))
        (if (i32.eqz (i32.load (i32.const 5160))) (then )" +
         at_end + R"()))
      (func (export "getMessageChar") (result i32)
        (global.set $read (i32.add (global.get $read) (i32.const 1)))
        (i32.load8_u (i32.sub (global.get $read) (i32.const 1))))
      (func (export "getWitnessSize") (result i32) (i32.const 4))
      (func (export "getWitness") (param $i i32)
        (memory.copy (i32.const 0) (call $signal (local.get $i)) (i32.const 32)))))";
}

Result<Witness> run(const std::string& inputs, const std::string& at_end = "") {
  const auto allowed = imports();
  const auto module = wasm::load_binary(wasm::assemble(old_calculator(at_end)), allowed);
  return calculate_witness(*module, inputs, {.gas = 10'000'000});
}

TEST(OldCalculator, GivesTheWitness) {
  const auto witness = run(R"({"b": 7, "a": [5, 6]})");
  ASSERT_TRUE(witness) << witness.error().message;
  const std::string values = witness->wtns.substr(witness->wtns.size() - 4 * 32);
  for (std::size_t i = 0; i < 4; ++i) EXPECT_EQ(values[i * 32], i == 0 ? 1 : 4 + i);
}

// Without the table, a third value of `a` would be mistaken for `b`.
TEST(OldCalculator, GetsNoValueTooMany) {
  EXPECT_EQ(run(R"({"a": [5, 6, 7]})").error().message, "/a: has 3 values; the circuit expects 2");
}

TEST(OldCalculator, GetsNoSignalThatItDoesNotHave) {
  EXPECT_THAT(run(R"({"c": 1})").error().message, HasSubstr("no such input signal"));
}

TEST(OldCalculator, IsNotReadBeforeAllValuesAreSet) {
  EXPECT_THAT(run(R"({"a": [5, 6]})").error().message, HasSubstr("2 of 3 values"));
}

TEST(OldCalculator, TellsWhichAssertionFails) {
  EXPECT_THAT(run(R"({"a": [5, 6], "b": 7})", "(call $exception (i32.const 4))").error().message,
              HasSubstr("an assertion failed (line 7)"));
}

TEST(OldCalculator, LogsEachNumberOnALineOfItsOwn) {
  EXPECT_EQ(run(R"({"a": [5, 6], "b": 7})", "(call $show) (call $show)")->log, "7\n7\n");
}

}  // namespace
}  // namespace vcp::circom
