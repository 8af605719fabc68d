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

/// Compiles a WebAssembly function to a Groth16 circuit that proves the function's result.
namespace vcp::wasm2r1cs {

inline constexpr std::uint32_t kDefaultMaxRounds = 64;

struct Options {
  /// The name of an exported function on integers, or a reactor's "run", which works on bytes.
  std::string function;
  /// The zero-based indexes of the arguments to keep private. For "run", 0 is the input.
  std::vector<std::uint32_t> private_arguments = {};
  /// The maximum number of iterations of a loop whose exit depends on the arguments.
  std::uint32_t max_rounds = kDefaultMaxRounds;
  std::uint32_t input_bytes = 64;   ///< the maximum length of the input of "run"
  std::uint32_t output_bytes = 64;  ///< the maximum length of its output, if that length varies
  std::uint32_t max_constraints = 1U << 20U;
  /// The compiler revision: 1 produces the circuits of release 0.2.0, and 2 also infers ranges.
  /// 0 selects revision 1, unless it refuses the function or cuts a loop that revision 2 finishes.
  std::uint32_t revision = 0;
  /// If true, `max_rounds` also applies to bounded loops when it has its default value.
  bool max_rounds_is_explicit = false;

  /// Returns whether a loop that the program itself bounds may run for more than `max_rounds`.
  [[nodiscard]] bool finishes_bounded_loops() const {
    return max_rounds == kDefaultMaxRounds && !max_rounds_is_explicit;
  }
};

/// The files of a circuit.
struct Circuit {
  std::string r1cs;
  std::string witness_generator;
  std::string manifest;  ///< JSON that identifies the function and describes the signals
  std::uint32_t constraints = 0;
  /// Warnings for the user, such as one for each loop that was cut: some calls then have no proof.
  std::vector<std::string> warnings = {};
};

/// Compiles a function of a module, which may be untrusted. The same module and options produce the
/// same bytes on every machine.
///
/// Fails with `malformed` if `module` is not a valid module, `invalid` if the function cannot be
/// proved (the message names the function and the byte offset), `too_large` if a limit is exceeded,
/// and `unavailable` if the compiler cannot run on this machine.
[[nodiscard]] Result<Circuit> compile(std::string_view module, const Options& options,
                                      const wasm::Compiler& compiler);

/// Returns the commitment to private numbers: the Poseidon hash of the salt and the first 15
/// numbers. If there are more, that hash is hashed with the next 15, and so on.
[[nodiscard]] zk::Fr commitment(const zk::Fr& salt, std::span<const zk::Fr> numbers);

}  // namespace vcp::wasm2r1cs
