// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "browser_variant.hpp"
#include "oracle.hpp"
#include "vcp/wasm/engine.hpp"

namespace vcp::wasm {

/// Compares the sandbox with the oracle on one module without imports: results, memory, gas, and
/// traps with their messages. Each comparison also covers the pass's variant for browsers.
class Comparison {
 public:
  /// Compiles the module for both. No run gets more than `gas`.
  explicit Comparison(const std::string& binary, std::uint64_t gas = 100'000'000);

  /// Makes the calls on one instance: with all the gas, with exactly enough, and with one unit
  /// less.
  [[nodiscard]] testing::AssertionResult agrees(std::span<const Step> steps) const;

  /// Also makes the call under each small limit, and each limit close to the gas that it needs.
  /// This shows whether a program that is about to trap runs out of gas at the same point.
  [[nodiscard]] testing::AssertionResult agrees_at_each_limit(const Step& step) const;

  /// Makes all the calls in order, and continues on a new instance after each one that fails.
  [[nodiscard]] testing::AssertionResult agrees_on_script(std::span<const Step> steps) const;

  /// Returns what the oracle observes with all the gas.
  [[nodiscard]] Observation expected(std::span<const Step> steps) const {
    return oracle_.run(steps, gas_);
  }

 private:
  [[nodiscard]] testing::AssertionResult agrees_at(std::span<const Step> steps,
                                                   std::uint64_t gas) const;
  [[nodiscard]] testing::AssertionResult agrees_on_memory(std::span<const Step> steps,
                                                          const std::string& expected) const;

  Oracle oracle_;
  BrowserVariant browser_;
  std::shared_ptr<const CompiledModule> module_;
  std::uint64_t gas_;
};

}  // namespace vcp::wasm
