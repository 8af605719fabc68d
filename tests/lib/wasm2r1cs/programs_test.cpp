// SPDX-License-Identifier: Apache-2.0
// Checks that circuits compiled from ordinary C programs give the same results as the sandbox.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <fstream>
#include <iterator>
#include <stdexcept>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "calls.hpp"
#include "lib/wasm/sandbox.hpp"
#include "simulated.hpp"
#include "support/paths.hpp"
#include "vcp/wasm2r1cs/call.hpp"

namespace vcp::wasm2r1cs {
namespace {

struct CFunction {
  std::string_view name;
  std::uint32_t most_constraints;
  bool may_be_cut = false;
};
// NOLINTNEXTLINE(readability-identifier-naming): GoogleTest looks for this name.
void PrintTo(const CFunction& function, std::ostream* out) { *out << function.name; }

using CFunctionAtLevel = std::tuple<CFunction, std::string_view>;

const auto kLevels = testing::Values("O1", "O2", "O3", "Os");

std::string name_with_level(const testing::TestParamInfo<CFunctionAtLevel>& info) {
  return fmt::format("{}_{}", std::get<0>(info.param).name, std::get<1>(info.param));
}

std::string read_program(std::string_view name, std::string_view level) {
  const std::string path =
      in_build(fmt::format("tests/lib/wasm2r1cs/programs/{}-{}.wasm", name, level));
  std::ifstream file(path, std::ios::binary);
  if (!file) throw std::runtime_error(path + " was not built: is clang-19 installed?");
  return {std::istreambuf_iterator<char>(file), {}};
}

class NumbersInC : public testing::TestWithParam<CFunctionAtLevel> {};

TEST_P(NumbersInC, GiveWhatTheSandboxGives) {
  const auto [function, level] = GetParam();
  const std::string binary = read_program("numbers", level);
  Options options{.function = std::string(function.name), .revision = 2};
  if (function.may_be_cut) options.max_rounds = 12;
  const Simulated circuit(binary, options);
  EXPECT_LE(circuit.rows(), function.most_constraints);
  EXPECT_TRUE(function.may_be_cut || !circuit.cuts_a_loop());
  const std::vector<Numbers> calls = {{0, 0},
                                      {1, 1},
                                      {2, 4},
                                      {3, 12},
                                      {5, 5},
                                      {7, 9},
                                      {11, 12},
                                      {12, 3},
                                      {13, 13},
                                      {47, 2},
                                      {90, 6},
                                      {0xffffffff, 3},
                                      {0xfffffff5, 0xffffffff},
                                      {0x80000000, 0},
                                      {0x7fffffff, 7}};
  for (const Numbers& arguments : calls) {
    SCOPED_TRACE(fmt::format("({}, {})", arguments[0], arguments[1]));
    const Simulated::Witness witness = circuit.run(arguments);
    if (circuit.cuts_a_loop() && arguments[0] > 7 && witness.refusal.contains("--max-rounds"))
      continue;
    if (arguments[1] > 12 && witness.refusal.contains("--max-rounds")) continue;
    const std::string result = run(binary, function.name, arguments);
    if (!result.starts_with('[')) {
      EXPECT_EQ(witness.refusal, result);
      continue;
    }
    ASSERT_EQ(witness.refusal, "");
    EXPECT_EQ(written({wasm::ValueType::i32}, {witness.values[1].value()[0]}), result);
    EXPECT_TRUE(circuit.satisfies(witness.values));
  }
  EXPECT_EQ(circuit.find_freedom(circuit.run({2, 4}).values), std::nullopt);
  EXPECT_EQ(circuit.find_lie({2, 4}, 5), std::nullopt);
}

const std::vector<CFunction> kOfNumbers = {{"days_in_month", 500},
                                           {"clamp", 500},
                                           {"clamp_month", 500},
                                           {"clamp_around_zero", 500},
                                           {"minimum", 500},
                                           {"minimum_of_two", 500},
                                           {"or_first", 500},
                                           {"below_other", 500},
                                           {"cell", 500},
                                           {"modulo", 500},
                                           {"absolute", 500},
                                           {"tens", 500},
                                           {"wide_index", 500},
                                           {"letter", 500},
                                           {"checked_elsewhere", 500},
                                           {"trap_outside", 500},
                                           {"store_checked", 500},
                                           {"days_before", 2'000},
                                           {"days_between", 3'000},
                                           {"backwards", 3'000},
                                           {"power", 10'000},
                                           {"luhn", 3'000},
                                           {"first_square_above", 5'000},
                                           {"factorial", 3'000},
                                           {"hundreds", 10'000},
                                           {"repeat", 5'000, true},
                                           {"gcd", 3'000, true},
                                           {"fibonacci", 3'000, true},
                                           {"binary_search", 3'000, true},
                                           {"lower_bound", 3'000, true},
                                           {"triangle", 3'000, true},
                                           {"is_prime", 3'000, true}};

INSTANTIATE_TEST_SUITE_P(Levels, NumbersInC,
                         testing::Combine(testing::ValuesIn(kOfNumbers), kLevels), name_with_level);

/// Returns the output of a reactor from the public signals of a witness.
std::string output_of(const std::vector<zk::Fr>& witness) {
  std::string bytes;
  for (std::size_t i = 0; i < witness[1].value()[0]; ++i) {
    bytes.push_back(witness.at(2 + i / kBytesPerSignal).to_le().at(i % kBytesPerSignal));
  }
  return bytes;
}

void expect_output_of_sandbox(const Simulated& circuit, const std::string& binary,
                              std::string_view input, std::uint32_t room) {
  SCOPED_TRACE(input);
  Numbers signals{input.size()};
  for (const char byte : input) signals.push_back(static_cast<std::uint8_t>(byte));
  signals.resize(1 + room);
  const Simulated::Witness witness = circuit.run(signals);
  ASSERT_EQ(witness.refusal, "");
  EXPECT_EQ(output_of(witness.values),
            wasm::engine().execute(*wasm::load_binary(binary), {.input = input}).output);
  EXPECT_TRUE(circuit.satisfies(witness.values));
}

class BytesInC : public testing::TestWithParam<CFunctionAtLevel> {};

TEST_P(BytesInC, GiveWhatTheSandboxGives) {
  constexpr std::uint32_t kRoom = 9;
  const auto [function, level] = GetParam();
  const std::string binary = read_program(function.name, level);
  Options options{.function = "run", .input_bytes = kRoom, .output_bytes = kRoom, .revision = 2};
  if (function.may_be_cut) options.max_rounds = 12;
  const Simulated circuit(binary, options);
  EXPECT_LE(circuit.rows(), function.most_constraints);
  EXPECT_TRUE(function.may_be_cut || !circuit.cuts_a_loop());
  for (const std::string_view input : {"", "7", " 42x", "12321",
                                       "b\xff"
                                       "ab\xff"
                                       "c",
                                       "93856174", "987654321"}) {
    expect_output_of_sandbox(circuit, binary, input, kRoom);
  }
}

const std::vector<CFunction> kOfBytes = {
    {"fnv", 3'000},           {"crc32", 3'000},       {"adler32", 3'000},
    {"murmur", 10'000, true}, {"length", 1'000},      {"compare_halves", 2'000},
    {"palindrome", 2'000},    {"number", 3'000},      {"luhn", 3'000},
    {"reverse", 3'000},       {"only_digits", 3'000}, {"insertion_sort", 5'000},
    {"bubble_sort", 10'000}};

INSTANTIATE_TEST_SUITE_P(Levels, BytesInC, testing::Combine(testing::ValuesIn(kOfBytes), kLevels),
                         name_with_level);

TEST(HashesInC, TakeMoreBytesThanTheDefaultOfRounds) {
  const std::string binary = read_program("fnv", "Os");
  const Simulated circuit(binary, {.function = "run", .input_bytes = 100, .revision = 2});
  EXPECT_FALSE(circuit.cuts_a_loop());
  expect_output_of_sandbox(circuit, binary, std::string(100, 'x'), 100);
}

TEST(TextInC, IsSearchedToTheEndOfALongInput) {
  const std::string binary = read_program("length", "O2");
  const Simulated circuit(binary, {.function = "run", .input_bytes = 100});
  EXPECT_FALSE(circuit.cuts_a_loop());
  expect_output_of_sandbox(circuit, binary, std::string(100, 'x'), 100);
}

TEST(HashesInC, PadAMessageOfAnyLength) {
  const std::string binary = read_program("sha256", "O2");
  const Simulated circuit(binary, {.function = "run", .input_bytes = 58, .revision = 2});
  EXPECT_LE(circuit.rows(), 70'000U);
  EXPECT_FALSE(circuit.cuts_a_loop());
  for (const unsigned length : {0U, 55U, 56U}) {
    expect_output_of_sandbox(circuit, binary, std::string(length, 'a'), 58);
  }
}

}  // namespace
}  // namespace vcp::wasm2r1cs
