// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <random>
#include <string>

#include "lib/wasm/sandbox.hpp"
#include "lib/wasm2r1cs/calls.hpp"
#include "lib/wasm2r1cs/guarded_module.hpp"
#include "lib/wasm2r1cs/random_module.hpp"
#include "lib/wasm2r1cs/simulated.hpp"

namespace vcp::wasm2r1cs {
namespace {

std::uint64_t near_an_edge(std::mt19937_64& random) {
  const std::uint64_t edge = random() % 8 == 0 ? 0x80000000 : 0;
  return (edge + random() % 19 - 7) & 0xffffffff;
}

/// Returns whether the call has a witness.
bool expect_result_of_sandbox(const Simulated& circuit, const std::string& binary,
                              const std::string& function, const Numbers& arguments) {
  SCOPED_TRACE(fmt::format("({}, {})", arguments[0], arguments[1]));
  const Simulated::Witness witness = circuit.run(arguments);
  if (!witness.refusal.empty()) {
    EXPECT_TRUE(circuit.cuts_a_loop() && witness.refusal.contains("--max-rounds"))
        << witness.refusal;
    return false;
  }
  EXPECT_EQ(written({wasm::ValueType::i32}, {witness.values[1].value()[0]}),
            run(binary, function, arguments));
  EXPECT_TRUE(circuit.satisfies(witness.values));
  return true;
}

class GuardedFunctions : public testing::TestWithParam<unsigned> {};

TEST_P(GuardedFunctions, HaveOnlyWitnessesWithTheResultOfTheSandbox) {
  constexpr unsigned kFunctions = 15;
  constexpr unsigned kCalls = 30;
  const std::string binary = wasm::assemble(guarded_module(GetParam(), kFunctions));
  std::mt19937_64 random(GetParam());
  unsigned proved = 0;
  for (unsigned i = 0; i < kFunctions; ++i) {
    const std::string function = fmt::format("f{}", i);
    SCOPED_TRACE(fmt::format("{} of module {}", function, GetParam()));
    try {
      // The step limit catches infinite loops quickly.
      Module module(wasm::decode(binary).value());
      const Options options{.function = function, .max_rounds = 4, .revision = 2};
      (void)build(module, wasm::inspect(binary).value(), options, 200'000);
      const Simulated circuit(binary, options);
      for (unsigned call = 0; call < kCalls; ++call) {
        const Numbers arguments{near_an_edge(random), near_an_edge(random)};
        if (!expect_result_of_sandbox(circuit, binary, function, arguments)) continue;
        ++proved;
        if (call > 0) continue;
        EXPECT_EQ(circuit.find_freedom(circuit.run(arguments).values), std::nullopt);
        EXPECT_EQ(circuit.find_lie(arguments, 10), std::nullopt);
      }
    } catch (const wasm::Refusal& refusal) {
      const std::string& message = refusal.error.message;
      EXPECT_TRUE(message.contains("steps to compile") || message.contains("more rounds"))
          << message;
    }
  }
  EXPECT_GE(proved, kFunctions * kCalls / 5);
}

INSTANTIATE_TEST_SUITE_P(Seeds, GuardedFunctions, testing::Range(0U, random_modules()));

}  // namespace
}  // namespace vcp::wasm2r1cs
