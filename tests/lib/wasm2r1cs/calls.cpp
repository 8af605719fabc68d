// SPDX-License-Identifier: Apache-2.0
#include "calls.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "lib/wasm/sandbox.hpp"

namespace vcp::wasm2r1cs {

std::string written(const std::vector<wasm::ValueType>& types, const Numbers& numbers) {
  std::vector<std::int64_t> with_signs;
  for (std::size_t i = 0; i < types.size(); ++i) {
    with_signs.push_back(types[i] == wasm::ValueType::i32
                             ? static_cast<std::int32_t>(numbers.at(i))
                             : static_cast<std::int64_t>(numbers.at(i)));
  }
  return fmt::format("[{}]", fmt::join(with_signs, ","));
}

std::string run(const std::string& binary, std::string_view function, const Numbers& arguments) {
  const auto module = wasm::load_binary(binary);
  const std::string args = written(module->info().function(function)->params, arguments);
  const wasm::Outcome outcome =
      wasm::engine().execute(*module, {.function = function, .args = args});
  return outcome.status == RunStatus::ok ? outcome.output : outcome.detail;
}

std::string prove(const Simulated& circuit, const wasm::FunctionType& type,
                  const Numbers& arguments) {
  const auto witness = circuit.run(arguments);
  if (!witness.refusal.empty()) return witness.refusal;
  EXPECT_TRUE(circuit.satisfies(witness.values));
  EXPECT_EQ(circuit.find_freedom(witness.values), std::nullopt);
  Numbers results;
  for (std::size_t i = 0; i < type.results.size(); ++i) {
    results.push_back(witness.values.at(i + 1).value()[0]);
  }
  return written(type.results, results);
}

}  // namespace vcp::wasm2r1cs
