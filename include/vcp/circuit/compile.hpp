// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/wasm/compiler.hpp"
#include "vcp/zk/field.hpp"

/// Circuits for Groth16 that say of a WebAssembly function what it gives: docs/circuits.md.
namespace vcp::circuit {

inline constexpr std::uint32_t kDefaultMaxRounds = 64;

struct Options {
  /// An exported function of integers; of a reactor "run", which takes and gives bytes.
  std::string function;
  /// Which arguments only a commitment tells, the first being 0; of "run" 0, its input.
  std::vector<std::uint32_t> private_arguments = {};
  /// Rounds that a loop may take whose end depends on the arguments.
  std::uint32_t max_rounds = kDefaultMaxRounds;
  std::uint32_t input_bytes = 64;   ///< that "run" takes at most
  std::uint32_t output_bytes = 64;  ///< and gives at most, if their number depends on the input
  std::uint32_t max_constraints = 1U << 20U;
  /// The revision of the compiler: 1 gives the circuits of release 0.2.0, and 2 also infers ranges.
  /// 0 means 1, unless that refuses the function or cuts a loop that 2 finishes.
  std::uint32_t revision = 0;
  /// Applies `max_rounds` to every such loop even if it has its default value.
  bool max_rounds_is_explicit = false;

  /// Returns whether a loop that the program itself bounds may take more than `max_rounds`.
  [[nodiscard]] bool finishes_bounded_loops() const {
    return max_rounds == kDefaultMaxRounds && !max_rounds_is_explicit;
  }
};

/// The files of a circuit.
struct Circuit {
  std::string r1cs;
  std::string witness_generator;
  std::string manifest;  ///< JSON: what it is of, and what its signals mean
  std::uint32_t constraints = 0;
  /// What the user must be told, such as each loop that was cut, so that some calls have no proof.
  std::vector<std::string> warnings = {};
};

/// Compiles a function of a module, which may be anybody's. The same module and options give the
/// same bytes on every machine.
///
/// `malformed` for what is no module; `invalid`, naming the function and the byte, for what cannot
/// be proved; `too_large` over the bounds; `unavailable` if this machine could not try.
[[nodiscard]] Result<Circuit> compile(std::string_view module, const Options& options,
                                      const wasm::Compiler& compiler);

/// The signal by which a circuit commits to private numbers: Poseidon of the salt and the numbers,
/// at once if these are at most 15; else the hash of those with the next 15, and so on.
[[nodiscard]] zk::Fr commitment(const zk::Fr& salt, std::span<const zk::Fr> numbers);

}  // namespace vcp::circuit
