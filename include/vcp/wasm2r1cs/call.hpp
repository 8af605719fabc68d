// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/description.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/zk/field.hpp"

// Converts a call of a WebAssembly function to the signals of the function's circuit.

namespace vcp::wasm2r1cs {

/// Bytes packed into one public signal. With 15, the bounds of the sum fit in a 128-bit integer.
inline constexpr std::size_t kBytesPerSignal = 15;

/// The parts of a circuit's manifest that are needed to call its function.
struct ProvedFunction {
  Digest module = {};
  std::string name = {};
  std::vector<std::uint32_t> arguments = {};  ///< the width of each argument: 32 or 64 bits
  std::vector<std::uint32_t> results = {};    ///< the width of each result
  bool takes_bytes = false;       ///< true for a reactor's `run`, whose input and output are bytes
  std::uint32_t input_bytes = 0;  ///< the maximum length of the input
  std::uint32_t output_bytes = 0;
  /// The sorted, zero-based indexes of the arguments that are hidden behind the commitment. If
  /// `takes_bytes` is true, index 0 stands for the input.
  std::vector<std::uint32_t> private_arguments = {};
  Digest r1cs = {};               ///< the SHA-256 of the R1CS file
  Digest witness_generator = {};  ///< the SHA-256 of the witness generator

  [[nodiscard]] bool is_private(std::size_t argument) const;
  [[nodiscard]] std::size_t public_signals() const;

  friend bool operator==(const ProvedFunction&, const ProvedFunction&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<ProvedFunction> auto& r) {
  visit(r.module, r.name, r.arguments, r.results, r.takes_bytes, r.input_bytes, r.output_bytes,
        r.private_arguments, r.r1cs, r.witness_generator);
}

/// Parses a manifest written by compile(). Fails with `invalid` if a member is missing or wrong.
[[nodiscard]] Result<ProvedFunction> read_manifest(std::string_view json);

/// One call of a ProvedFunction. The function must outlive the call.
class Call {
 public:
  /// Parses the arguments of a call. `args` is a JSON array, as in a task, and `input` is a
  /// reactor's input. Fails with `invalid` and a JSON pointer if they do not fit the circuit.
  [[nodiscard]] static Result<Call> read(const ProvedFunction& function, std::string_view args,
                                         std::string_view input);

  /// Returns the commitment to the private arguments, or nothing if all arguments are public.
  [[nodiscard]] std::optional<zk::Fr> commitment(const zk::Fr& salt) const;

  /// Returns the circuit's input signals as a JSON object, except those for a reactor's input.
  [[nodiscard]] std::string signals(const zk::Fr& salt) const;

  /// Returns the arguments as a JSON array, with null in place of the private ones.
  [[nodiscard]] const std::string& public_args() const { return public_args_; }

  /// Returns the public signals of a proof that the call produces `output`. Fails with `invalid` if
  /// the circuit cannot represent that output. `commitment` is included without being checked.
  [[nodiscard]] Result<std::vector<zk::Fr>> public_signals(const std::optional<zk::Fr>& commitment,
                                                           std::string_view output) const;

 private:
  explicit Call(const ProvedFunction& function) : function_(&function) {}

  const ProvedFunction* function_;
  std::vector<zk::Fr> numbers_;  ///< the arguments, or the input's length and its packed bytes
  std::string public_args_;
};

}  // namespace vcp::wasm2r1cs
