// SPDX-License-Identifier: Apache-2.0
// Compares the sandbox with the oracle on many generated modules. VCP_SMITH_MODULES names a
// directory that the program in smith/ has filled.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <iterator>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "oracle/adapter.hpp"
#include "oracle/commands.hpp"
#include "oracle/comparison.hpp"
#include "oracle/float_programs.hpp"
#include "oracle/pausing.hpp"
#include "vcp/wasm/decoder.hpp"

namespace vcp::wasm {
namespace {

constexpr std::uint64_t kGas = 2'000'000;  // Many of the functions never end.

/// Returns calls of each exported function, each followed by a look at the module's state.
std::vector<Step> random_steps(const DecodedModule& module) {
  constexpr std::array<std::uint32_t, 10> kWords{
      0, 0, 1, 2, 40, 0xffff'ffff, 0x8000'0000, 0x7f80'0000, 0xffa0'1234, 0x7ff4'0000};
  std::mt19937 random(1);
  std::vector<Step> steps;
  for (int round = 0; round < 3; ++round) {
    for (const auto& [name, kind, index] : module.exports) {
      if (kind != ExternKind::function) continue;
      std::vector<std::int32_t> words(kAdapterWords);
      for (auto& word : words) word = static_cast<std::int32_t>(kWords[random() % kWords.size()]);
      steps.push_back({adapter_name(index), words});
      steps.push_back({std::string(kStateFunction), words});
    }
  }
  return steps;
}

TEST(GeneratedModules, ThoseOfWasmSmithAgreeWithTheOracle) {
  const char* directory = std::getenv("VCP_SMITH_MODULES");
  ASSERT_NE(directory, nullptr) << "VCP_SMITH_MODULES names no directory of modules";
  std::size_t compared = 0;
  std::size_t refused = 0;
  std::map<std::string, std::size_t> outcomes;
  for (const auto& entry : std::filesystem::directory_iterator(directory)) {
    SCOPED_TRACE(entry.path().string());
    const std::string binary = read_test_file(entry.path());
    const auto module = decode(binary);
    if (!module || !oracle_accepts(binary)) {
      ++refused;  // Most of these use externref.
      continue;
    }
    ++compared;
    const Comparison comparison(with_adapters(binary), kGas);
    const std::vector<Step> steps = random_steps(*module);
    EXPECT_TRUE(comparison.agrees_on_script(steps));
    const Outcome first = comparison.expected(std::span(steps).first(1)).outcome;
    ++outcomes[std::string(to_string(first.status))];
  }
  std::cout << fmt::format("{} modules compared, {} refused. First calls:\n", compared, refused);
  for (const auto& [status, count] : outcomes) std::cout << fmt::format("{:6} {}\n", count, status);
  EXPECT_GT(compared, refused);
  EXPECT_GT(outcomes["ok"], compared / 4);
}

TEST(GeneratedModules, FloatProgramsAgreeWithTheOracle) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    const FloatPrograms programs = random_float_programs(seed, 100);
    const Comparison comparison(programs.binary);
    for (const std::string& function : programs.functions) {
      EXPECT_TRUE(comparison.agrees(float_steps(function)));
    }
  }
}

TEST(GeneratedModules, ThoseOfWasmSmithAreUnchangedByPauses) {
  const char* directory = std::getenv("VCP_SMITH_MODULES");
  ASSERT_NE(directory, nullptr) << "VCP_SMITH_MODULES names no directory of modules";
  std::size_t compared = 0;
  for (const auto& entry : std::filesystem::directory_iterator(directory)) {
    const std::string binary = read_test_file(entry.path());
    const auto module = decode(binary);
    if (!module || !oracle_accepts(binary)) continue;
    ++compared;
    EXPECT_TRUE(is_unchanged_by_pauses(with_adapters(binary), random_steps(*module), kGas))
        << entry.path();
  }
  EXPECT_GT(compared, 0U);
}

TEST(GeneratedModules, FloatProgramsAreUnchangedByPauses) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    const FloatPrograms programs = random_float_programs(seed, 10);
    std::vector<Step> steps;
    for (const std::string& function : programs.functions) {
      std::ranges::copy(float_steps(function), std::back_inserter(steps));
    }
    EXPECT_TRUE(is_unchanged_by_pauses(programs.binary, steps, kGas)) << "seed " << seed;
  }
}

}  // namespace
}  // namespace vcp::wasm
