// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/wasm/engine.hpp"
#include "vcp/wasm/module_info.hpp"

// Computes witnesses with circom 2's own calculators, the `.wasm` from `circom
// --wasm`, in the sandbox. docs/proving.md describes the inputs and the calls.

namespace vcp::circom {

/// What a calculator may import. Pass this to `inspect` or its ModuleCache.
[[nodiscard]] std::vector<wasm::Import> imports();

/// Inspects a calculator without running it. The error says so if the module is another program,
/// or a calculator of circom 1.
[[nodiscard]] Result<wasm::ModuleInfo> inspect_calculator(std::string_view binary,
                                                          const wasm::ShapeLimits& limits = {});

/// How many values a calculator's witnesses have. It must have passed
/// `inspect`. Nothing if it does not say so in circom 2's way.
[[nodiscard]] std::optional<std::uint64_t> witness_values(std::string_view calculator);

struct Witness {
  std::string wtns;  ///< byte for byte as snarkjs writes it
  std::string log;   ///< the output of log() in the circuit; its start and end if it is too long
  std::size_t log_cut_at = 0;     ///< The bytes of `log` before the missing middle.
  std::uint64_t log_omitted = 0;  ///< The size of that middle; 0 if the log is whole.
  std::uint64_t gas_used = 0;
};

/// Computes the witness for input signals in JSON, in the format of
/// snarkjs. `output_bytes` limits the witness. The memory for reading the
/// inputs is subtracted from the limit first. Blocks; needs 1 MiB of stack.
///
/// `malformed` or `invalid` for what is wrong with the inputs, with a pointer to the signal at
/// fault where one is: no such signal, too few or too many values, no number; `invalid` with what
/// circom says where the circuit's own assertion fails, or for a module that is no calculator over
/// BN254, or whose witness is over `output_bytes`; `too_large` over the gas, `no_space` over the
/// memory, `timed_out` over the time, `unavailable` if stopped or this machine failed.
[[nodiscard]] Result<Witness> calculate_witness(const wasm::CompiledModule& calculator,
                                                std::string_view inputs,
                                                const wasm::CallLimits& limits,
                                                const std::stop_token& stop = {});

}  // namespace vcp::circom
