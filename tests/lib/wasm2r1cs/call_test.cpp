// SPDX-License-Identifier: Apache-2.0
#include "vcp/wasm2r1cs/call.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "lib/wasm/sandbox.hpp"
#include "vcp/wasm2r1cs/compile.hpp"

namespace vcp::wasm2r1cs {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using zk::Fr;

constexpr std::string_view kModule = R"((module (memory (export "memory") 1)
  (func (export "mix") (param i32 i64 i32) (result i64 i32)
    (i64.sub (local.get 1) (i64.extend_i32_s (local.get 0))) (i32.sub (i32.const 0) (local.get 2)))
  (func (export "alloc") (param i32) (result i32) (i32.const 16))
  (func (export "run") (param i32 i32) (result i64)
    (i64.or (i64.const 0x1000000000) (i64.extend_i32_u (local.get 1))))))";

/// Returns the manifest's description of a function in the module.
ProvedFunction compiled(const Options& options) {
  const auto made = compile(wasm::assemble(kModule), options, wasm::compiler());
  if (!made) throw std::runtime_error(made.error().message);
  return read_manifest(made->manifest).value();
}

std::string refusal(const ProvedFunction& function, std::string_view args,
                    std::string_view input = "") {
  const auto call = Call::read(function, args, input);
  return call ? "" : call.error().message;
}

TEST(Call, HasTheSignalsOfItsResultsAndArguments) {
  const ProvedFunction function = compiled({.function = "mix"});
  const Call call = Call::read(function, "[-1, 5, 7]", "").value();
  EXPECT_EQ(call.signals(Fr(9)), R"({"arguments":["4294967295","5","7"]})");
  EXPECT_EQ(call.commitment(Fr(9)), std::nullopt);
  EXPECT_THAT(call.public_signals({}, "[6,-7]").value(),
              ElementsAre(Fr(6), Fr(4294967289), Fr(4294967295), Fr(5), Fr(7)));
}

TEST(Call, HidesPrivateArgumentsInTheCommitment) {
  const ProvedFunction function = compiled({.function = "mix", .private_arguments = {2, 0}});
  const Call call = Call::read(function, "[-1, 5, 7]", "").value();
  EXPECT_EQ(call.public_args(), "[null,5,null]");
  const Fr hidden = commitment(Fr(9), std::vector{Fr(4294967295), Fr(7)});
  EXPECT_EQ(call.commitment(Fr(9)), hidden);
  EXPECT_THAT(call.signals(Fr(9)), HasSubstr(R"("salt":"9")"));
  EXPECT_THAT(call.public_signals(hidden, "[6,-7]").value(),
              ElementsAre(Fr(6), Fr(4294967289), hidden, Fr(5)));
}

TEST(Call, HasTheBytesThatAReactorTakesAndGives) {
  const ProvedFunction function =
      compiled({.function = "run", .input_bytes = 16, .output_bytes = 2});
  const Call call = Call::read(function, "", "\x01\x02").value();
  EXPECT_THAT(call.public_signals({}, "\x03").value(),
              ElementsAre(Fr(1), Fr(3), Fr(2), Fr(0x0201), Fr(0)));
  EXPECT_THAT(refusal(function, "", std::string(17, 'x')), HasSubstr("at most 16"));
  EXPECT_FALSE(call.public_signals({}, "abc"));
}

TEST(Call, RefusesWhatTheCircuitHasNoSignalsFor) {
  const ProvedFunction function = compiled({.function = "mix"});
  EXPECT_THAT(refusal(function, "[1, 2]"), HasSubstr("array of 3 numbers"));
  EXPECT_THAT(refusal(function, "[4294967296, 2, 3]"), HasSubstr("/args/0: must be an i32"));
  EXPECT_THAT(refusal(function, "[1, 2.5, 3]"), HasSubstr("/args/1: must be an i64"));
  const Call call = Call::read(function, "[1, 2, 3]", "").value();
  for (const std::string_view output : {"", "[]", "[1,4294967296]", "{}", "[1,2,3]"}) {
    EXPECT_FALSE(call.public_signals({}, output)) << output;
  }
}

TEST(Manifest, IsReadOnlyIfItFitsItself) {
  const auto made = compile(wasm::assemble(kModule), {.function = "mix", .private_arguments = {1}},
                            wasm::compiler());
  const std::string good = made->manifest;
  ASSERT_TRUE(read_manifest(good));
  const auto changed = [&good](std::string_view from, std::string_view to) {
    std::string text = good;
    return text.replace(text.find(from), from.size(), to);
  };
  EXPECT_FALSE(read_manifest(changed(R"("private":[1])", R"("private":[])")));
  EXPECT_FALSE(read_manifest(changed(R"("private":[1])", R"("private":[3])")));
  EXPECT_FALSE(read_manifest(changed(R"("name":"commitment")", R"("name":"result")")));
  EXPECT_FALSE(read_manifest(changed(R"("function":"mix")", R"("function":"")")));
  EXPECT_FALSE(read_manifest(changed(R"("module":"sha256:)", R"("module":"sha512:)")));
  EXPECT_FALSE(read_manifest("{}"));
  EXPECT_FALSE(read_manifest("[1"));
}

}  // namespace
}  // namespace vcp::wasm2r1cs
