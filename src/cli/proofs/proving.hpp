// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "vcp/circom/witness.hpp"
#include "vcp/wasm/compiler.hpp"

namespace vcp::cli {

inline constexpr std::size_t kMaxWitnessBytes = std::size_t{4} << 30;

/// The file of a program that computes witnesses, and the limits that it runs with.
struct WitnessCalculator {
  std::string path;
  std::uint64_t seconds = 600;
  std::uint64_t memory_mb = 2048;
};

[[nodiscard]] Result<circom::Witness> run_calculator(const WitnessCalculator& calculator,
                                                     std::string_view inputs,
                                                     const wasm::CompilerProgram& program);

/// Returns whether `zkey` can prove the witness that `calculator` computes for `inputs`, which
/// shows that both files belong to the same circuit. Fails if the witness cannot be computed.
[[nodiscard]] Result<bool> can_prove(const std::string& calculator, const std::string& zkey,
                                     std::string_view inputs);

}  // namespace vcp::cli
