// SPDX-License-Identifier: Apache-2.0
#include "vcp/wasm2r1cs/compile.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "lib/wasm/sandbox.hpp"
#include "r1cs/build.hpp"
#include "simulated.hpp"
#include "symbolic/memory.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/circom/witness.hpp"
#include "vcp/zk/poseidon.hpp"

namespace vcp::wasm2r1cs {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using zk::Fr;

Circuit compile(std::string_view wat, const Options& options) {
  auto made = compile(wasm::assemble(wat), options, wasm::compiler());
  if (!made) throw std::runtime_error(made.error().message);
  return std::move(*made);
}

std::string refusal(std::string_view wat, const Options& options) {
  const auto made = compile(wasm::assemble(wat), options, wasm::compiler());
  return made ? "" : made.error().message;
}

/// Runs the generator in the sandbox and returns the values of the witness.
Result<std::vector<Fr>> calculate(const Circuit& circuit, std::string_view inputs) {
  const auto host = circom::imports();
  const auto generator = wasm::load_binary(circuit.witness_generator, host);
  const auto witness = circom::calculate_witness(
      *generator, inputs, {.gas = UINT64_MAX, .output_bytes = std::size_t{1} << 30});
  if (!witness) return std::unexpected(witness.error());
  constexpr std::size_t kHeader = 76;
  std::vector<Fr> values;
  for (std::size_t at = kHeader; at < witness->wtns.size(); at += 32) {
    values.push_back(Fr::from_le(std::string_view(witness->wtns).substr(at, 32)).value());
  }
  return values;
}

constexpr std::string_view kMixed = R"((module
  (func $score (export "score") (param i32 i32 i64) (result i64)
    (local $i i32)
    (if (i32.eq (local.get 0) (i32.const 13)) (then (unreachable)))
    (block $done
      (loop $next
        (br_if $done (i32.ge_u (local.get $i) (local.get 0)))
        (local.set 2 (i64.mul (i64.add (local.get 2) (i64.const 3)) (i64.extend_i32_s (local.get 1))))
        (local.set $i (i32.add (local.get $i) (i32.const 1)))
        (br $next)))
    (i64.div_s (local.get 2) (i64.extend_i32_u (i32.add (local.get 0) (i32.const 1))))))
)";

TEST(Compile, GivesAGeneratorThatFollowsItsRules) {
  const Options options{.function = "score", .max_rounds = 5};
  const Circuit circuit = compile(kMixed, options);
  const Simulated simulated(wasm::assemble(kMixed), options);
  const auto witness = calculate(circuit, R"({"arguments": [4, -7, "-100"]})");
  ASSERT_TRUE(witness) << witness.error().message;
  const std::uint64_t minus_seven = 0xfffffff9;
  const auto expected = simulated.run({4, minus_seven, static_cast<std::uint64_t>(-100)});
  EXPECT_EQ(*witness, expected.values);
  EXPECT_TRUE(simulated.satisfies(*witness));
  EXPECT_EQ(simulated.find_freedom(*witness), std::nullopt);
  const wasm::Outcome run = wasm::call(kMixed, "score", "[4, -7, -100]");
  EXPECT_EQ(run.output, fmt::format("[{}]", static_cast<std::int64_t>((*witness)[1].value()[0])));
}

TEST(Compile, HasNoWitnessForARunThatTraps) {
  const Circuit circuit = compile(kMixed, {.function = "score", .max_rounds = 5});
  const auto trapped = calculate(circuit, R"({"arguments": [13, 1, 1]})");
  ASSERT_FALSE(trapped);
  EXPECT_THAT(trapped.error().message, HasSubstr(wasm::call(kMixed, "score", "[13, 1, 1]").detail));
  const auto longer = calculate(circuit, R"({"arguments": [6, 1, 1]})");
  ASSERT_FALSE(longer);
  EXPECT_THAT(longer.error().message, HasSubstr("goes on after 5 rounds"));
}

TEST(Compile, TakesOnlyArgumentsOfTheirTypes) {
  const Circuit circuit = compile(kMixed, {.function = "score", .max_rounds = 5});
  for (const std::string_view wrong :
       {R"([4294967296, 1, 1])", R"([-2147483649, 1, 1])", R"([1, 1, "18446744073709551616"])"}) {
    const auto witness = calculate(circuit, fmt::format(R"({{"arguments": {}}})", wrong));
    ASSERT_FALSE(witness) << wrong;
    EXPECT_THAT(witness.error().message, HasSubstr("out of the range of its type"));
  }
}

TEST(Compile, CommitsToPrivateArguments) {
  const Options options{.function = "score", .private_arguments = {1, 2}, .max_rounds = 5};
  const Circuit circuit = compile(kMixed, options);
  const auto witness =
      calculate(circuit, R"({"salt": "987654321987654321", "arguments": [2, 5, 6]})");
  ASSERT_TRUE(witness) << witness.error().message;
  const std::vector<Fr> hidden{*Fr::from_decimal("987654321987654321"), Fr(5), Fr(6)};
  EXPECT_EQ((*witness)[2], zk::Poseidon(3).hash(hidden));
  EXPECT_EQ((*witness)[3], Fr(2));
  const Simulated simulated(wasm::assemble(kMixed), options);
  EXPECT_TRUE(simulated.satisfies(*witness));
  EXPECT_EQ(simulated.find_freedom(*witness), std::nullopt);
  EXPECT_THAT(circuit.manifest, HasSubstr(R"({"name":"commitment"})"));
}

constexpr std::string_view kReverse = R"((module (memory (export "memory") 1)
  (func (export "alloc") (param i32) (result i32) (i32.const 16))
  (func (export "run") (param $from i32) (param $size i32) (result i64)
    (local $i i32)
    (block $done
      (loop $next
        (br_if $done (i32.ge_u (local.get $i) (local.get $size)))
        (i32.store8 (i32.sub (i32.add (i32.const 99) (local.get $size)) (local.get $i))
                    (i32.load8_u (i32.add (local.get $from) (local.get $i))))
        (local.set $i (i32.add (local.get $i) (i32.const 1)))
        (br $next)))
    (i64.or (i64.shl (i64.const 100) (i64.const 32)) (i64.extend_i32_u (local.get $size))))))";

TEST(Compile, TakesAndGivesBytes) {
  const Options options{.function = "run", .input_bytes = 4, .output_bytes = 4};
  const Circuit circuit = compile(kReverse, options);
  const auto witness = calculate(circuit, R"({"length": 3, "input": [1, 2, 3, 0]})");
  ASSERT_TRUE(witness) << witness.error().message;
  EXPECT_THAT(std::vector<Fr>(witness->begin() + 1, witness->begin() + 5),
              ElementsAre(Fr(3), Fr(0x010203), Fr(3), Fr(0x030201)));
  EXPECT_EQ(Simulated(wasm::assemble(kReverse), options).find_freedom(*witness), std::nullopt);
  const auto longer = calculate(circuit, R"({"length": 3, "input": [1, 2, 3, 4]})");
  ASSERT_FALSE(longer);
  EXPECT_THAT(longer.error().message, HasSubstr("after the end of the input"));
}

TEST(Compile, CommitsToPrivateBytes) {
  const Options options{
      .function = "run", .private_arguments = {0}, .input_bytes = 20, .output_bytes = 1};
  const Circuit circuit = compile(kReverse, options);
  const auto witness = calculate(
      circuit, R"({"salt": 77, "length": 1, "input": [9,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0]})");
  ASSERT_TRUE(witness) << witness.error().message;
  EXPECT_THAT(std::vector<Fr>(witness->begin() + 1, witness->begin() + 4),
              ElementsAre(Fr(1), Fr(9), commitment(Fr(77), std::vector{Fr(1), Fr(9), Fr(0)})));
  EXPECT_EQ(Simulated(wasm::assemble(kReverse), options).find_freedom(*witness), std::nullopt);
}

TEST(Compile, GivesTheSameBytesAgain) {
  const Options options{.function = "score", .private_arguments = {1}, .max_rounds = 5};
  const Circuit one = compile(kMixed, options);
  const Circuit two = compile(kMixed, options);
  EXPECT_EQ(one.r1cs, two.r1cs);
  EXPECT_EQ(one.witness_generator, two.witness_generator);
  EXPECT_EQ(one.manifest, two.manifest);
}

/// Users hold keys for these circuits, and verify them by recompiling.
TEST(Compile, GivesTheBytesOfRelease020) {
  const auto hashes = [](const Circuit& circuit) {
    return sha256(circuit.r1cs + circuit.witness_generator).to_string();
  };
  EXPECT_EQ(
      hashes(compile(kMixed, {.function = "score", .private_arguments = {1}, .max_rounds = 5})),
      "sha256:96984b36602dbe4a13521b0bec5ac4c2d4c4d3aac231602756ab76bc759cc290");
  EXPECT_EQ(hashes(compile(kReverse, {.function = "run", .input_bytes = 4, .output_bytes = 4})),
            "sha256:d8034f655c1c59b7c871d86b525168e56288c95d4e30c9be87d423d0d76a4af2");
}

/// Returns a module whose function counts up to its argument, but not beyond `most`.
std::string counting_up_to(unsigned most) {
  return fmt::format(R"((module (func $f (export "f") (param i32) (result i32) (local i32)
    (block (loop
      (br_if 1 (i32.eq (local.get 0) (local.get 1)))
      (br_if 0 (i32.ne (local.tee 1 (i32.add (local.get 1) (i32.const 1))) (i32.const {})))))
    (local.get 1))))",
                     most);
}

TEST(Compile, FinishesALoopWithAConstantCount) {
  const Circuit circuit = compile(counting_up_to(100), {.function = "f"});
  const auto witness = calculate(circuit, R"({"arguments": [1000]})");
  ASSERT_TRUE(witness) << witness.error().message;
  EXPECT_EQ((*witness)[1], Fr(100));
  EXPECT_THAT(circuit.warnings, ElementsAre(HasSubstr("--revision 1")));
  EXPECT_THAT(circuit.manifest, AllOf(HasSubstr(R"("revision":2)"), Not(HasSubstr("max_rounds"))));
  EXPECT_EQ(compile(counting_up_to(100), {.function = "f", .revision = 2}).r1cs, circuit.r1cs);
}

TEST(Compile, NamesEachLoopThatItCuts) {
  const auto cut = ElementsAre(
      AllOf(HasSubstr("(f) at byte"), HasSubstr("after 64 rounds"), HasSubstr("--max-rounds")));
  const Circuit old = compile(counting_up_to(100), {.function = "f", .revision = 1});
  const Circuit asked =
      compile(counting_up_to(100), {.function = "f", .max_rounds_is_explicit = true});
  EXPECT_THAT(old.warnings, cut);
  EXPECT_THAT(asked.warnings, cut);
  EXPECT_EQ(asked.r1cs, old.r1cs);
  EXPECT_THAT(compile(counting_up_to(1'000'000), {.function = "f"}).warnings, cut);
  EXPECT_THAT(compile(counting_up_to(65), {.function = "f"}).warnings, IsEmpty());
}

/// Revision 1 unrolls this loop until the pointer is out of bounds, after 16,384 iterations.
TEST(Compile, KeepsRevision1ForAsLongAsItCompiles) {
  const Simulated circuit(wasm::assemble(R"((module (memory 1)
    (func (export "f") (param i32) (result i32) (local i32)
      (local.set 0 (i32.add (i32.and (local.get 0) (i32.const 3)) (i32.const 1)))
      (loop
        (drop (i32.load (local.tee 1 (i32.add (local.get 1) (i32.const 4)))))
        (br_if 0 (local.tee 0 (i32.sub (local.get 0) (i32.const 1)))))
      (local.get 1))))"),
                          {.function = "f"});
  EXPECT_EQ(circuit.revision(), 1U);
}

TEST(Compile, CutsABoundedLoopThatWouldTakeTooManyConstraints) {
  const Circuit circuit =
      compile(counting_up_to(1'000), {.function = "f", .max_constraints = 1'000, .revision = 2});
  EXPECT_THAT(circuit.warnings, ElementsAre(HasSubstr("--max-rounds")));
  EXPECT_THAT(circuit.manifest, HasSubstr(R"("max_constraints":1000)"));
}

/// Revision 2 cuts the first loop, and so never sees that the second one needs a limit.
TEST(Compile, WarnsOfACutLoopBehindOneThatOnlyRevision1Finishes) {
  const Circuit circuit = compile(R"((module
    (func (export "f") (param $x i32) (param $n i32) (result i32) (local $i i32)
      (loop
        (if (i32.eqz (local.get $i))
          (then (if (i32.eqz (local.get $x)) (then (return (i32.const 0))))))
        (br_if 0 (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 1))) (i32.const 5000))))
      (loop
        (local.set $x (i32.add (local.get $x) (i32.const 3)))
        (br_if 0 (local.tee $n (i32.sub (local.get $n) (i32.const 1)))))
      (local.get $x))))",
                                  {.function = "f"});
  EXPECT_THAT(circuit.warnings, ElementsAre(HasSubstr("--max-rounds")));
}

TEST(Compile, SaysWhenTheOutputMayNotFit) {
  EXPECT_THAT(compile(kReverse, {.function = "run", .input_bytes = 4, .output_bytes = 3}).warnings,
              ElementsAre(HasSubstr("--output-bytes")));
  EXPECT_THAT(compile(kReverse, {.function = "run", .input_bytes = 4, .output_bytes = 4}).warnings,
              IsEmpty());
}

TEST(Compile, RefusesByNameWhatCannotBeProved) {
  const auto refused = [](std::string_view body, std::string_view others = "") {
    return refusal(
        fmt::format("(module (memory 1) (table 1 funcref) {} (func $f (export \"f\") (param "
                    "i32) (result i32) {}))",
                    others, body),
        {.function = "f"});
  };
  const auto in_f = AllOf(HasSubstr("(f)"), HasSubstr("at byte"));
  EXPECT_THAT(refused("(i32.trunc_f32_s (f32.sqrt (f32.convert_i32_s (local.get 0))))"),
              AllOf(HasSubstr("a floating-point conversion"), in_f));
  EXPECT_THAT(refused("(f32.lt (f32.const 1) (f32.reinterpret_i32 (local.get 0)))"),
              AllOf(HasSubstr("f32.lt"), in_f));
  EXPECT_THAT(refused("(call $f (i32.add (local.get 0) (i32.const 1)))"),
              AllOf(HasSubstr("deep"), in_f));
  EXPECT_THAT(refused("(i32x4.extract_lane 0 (i32x4.splat (local.get 0)))"),
              AllOf(HasSubstr("SIMD"), in_f));
  EXPECT_THAT(refused("(memory.grow (local.get 0))"),
              AllOf(HasSubstr("memory.grow by an amount that depends on the inputs"), in_f));
  EXPECT_THAT(refused("(i32.div_u (local.get 0) (i32.const 0))"),
              AllOf(HasSubstr("traps whatever"), HasSubstr("division by zero"), in_f));
  EXPECT_THAT(refusal("(module (func (export \"f\") (param f64) (result i32) (i32.const 1)))",
                      {.function = "f"}),
              HasSubstr("argument 0 is not an integer"));
  EXPECT_THAT(refusal(kMixed, {.function = "g"}), HasSubstr("no function g"));
  EXPECT_THAT(refusal(kMixed, {.function = "score", .private_arguments = {3}}),
              HasSubstr("no argument 3"));
}

TEST(Compile, EndsForProgramsThatDoNot) {
  const auto refused = [](std::string_view body) {
    const std::string wat = fmt::format(
        "(module (memory 1) (func $f (export \"f\") (param i32) (result i32) {}))", body);
    return refusal(wat, {.function = "f", .max_constraints = 10'000});
  };
  const std::string endless =
      wasm::assemble("(module (func (export \"f\") (result i32) (loop $l (br $l)) (i32.const 0)))");
  Module module(wasm::decode(endless).value());
  try {
    (void)build(module, wasm::inspect(endless).value(), {.function = "f"}, 1'000);
    FAIL();
  } catch (const wasm::Refusal& refusal) {
    EXPECT_THAT(refusal.error.message, HasSubstr("more than 1000 steps to compile"));
  }
  EXPECT_THAT(refused("(loop $l (local.set 0 (i32.mul (local.get 0) (local.get 0))) (br $l))"
                      "(i32.const 0)"),
              HasSubstr("values that depend on its inputs"));
  EXPECT_THAT(
      refused("(if (result i32) (local.get 0) (then (i32.add (call $f (i32.shr_u (local.get 0) "
              "(i32.const 1))) (call $f (i32.sub (local.get 0) (i32.const 1)))))"
              " (else (i32.const 1)))"),
      HasSubstr("deep"));
}

TEST(Compile, TakesNoLongerForKnownBranchesInALargeMemory) {
  const std::string binary = wasm::assemble(
      "(module (memory 4096) (func (export \"f\") (param i32) (result i32) (local i32)"
      " (loop $l (br_if $l (i32.lt_u (local.tee 1 (i32.add (local.get 1) (i32.const 1)))"
      " (i32.const 1000)))) (local.get 0)))");
  Module module(wasm::decode(binary).value());
  EXPECT_NO_THROW((void)build(module, wasm::inspect(binary).value(), {.function = "f"}, 10'000));
}

TEST(Compile, ShortensTheNamesOfFunctions) {
  const std::string wat = fmt::format(
      "(module (func ${} (export \"f\") (param i32) (unreachable)))", std::string(100'000, 'x'));
  EXPECT_LT(refusal(wat, {.function = "f"}).size(), 500U);
}

TEST(Memory, CountsCopiesWhileTheyAreThere) {
  Network network({.wires = 1, .steps = 1, .bytes = 100'000});
  Memory memory(network, 1);
  memory.set(7, "text");
  for (int i = 0; i < 100; ++i) Memory(memory).set(7, "other");
  std::vector<Memory> copies(100, memory);
  EXPECT_THROW(
      {
        for (Memory& copy : copies) copy.set(7, "other");
      },
      wasm::Refusal);
}

TEST(Rows, TakeOnAverageSoManyBytes) {
  const FieldSum sum(Rows::kMaxAverageBytes, {.place = 1, .coefficient = Fr(1)});
  Rows rows(10);
  rows.add(sum, sum, sum);
  EXPECT_THROW(rows.add(sum, sum, sum), wasm::Refusal);
}

}  // namespace
}  // namespace vcp::wasm2r1cs
