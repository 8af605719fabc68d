// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "commitment.hpp"
#include "network.hpp"
#include "rows.hpp"

namespace vcp::wasm2r1cs {

/// A circuit's inputs and outputs. The witness holds the constant one, then the outputs, the public
/// inputs and the private inputs.
struct Signals {
  std::vector<Linear> outputs;  ///< public; followed by the commitment, if there is one
  std::vector<Wire> public_inputs;
  std::vector<Wire> private_inputs;
  Wire salt = kOne;             ///< one of the private inputs, if there is a commitment
  std::vector<Wire> committed;  ///< the values that the commitment hides; all non-negative

  [[nodiscard]] std::size_t public_outputs() const {
    return outputs.size() + (committed.empty() ? 0 : 1);
  }
};

/// A network laid out as R1CS rows over a witness whose first value is the constant one.
///
/// Given the inputs, the rows determine every value uniquely. The only exceptions are the inverses
/// that prove a number to be non-zero: if the number is zero, its inverse is unconstrained.
struct Constraints {
  explicit Constraints(std::size_t max_rows) : rows(max_rows) {}

  Rows rows;
  Wire wires = 0;  ///< the number of values in a witness
  Wire first = 0;  ///< the index of the first value after the constant one and the signals
  /// The instructions for the witness generator, encoded as described at Rule.
  std::string rules;
  std::vector<HashStep> hashes;  ///< the hashes that the generator computes after the rules
  Wire hashing = 0;              ///< the index of the first value that hashing produces
  std::vector<std::uint32_t> rows_by_origin;
  std::vector<Wire> inverses;
  std::vector<Wire> places;  ///< the witness index of each network wire; kOne if it was omitted
};

/// Lays out a network. Throws a `too_large` wasm::Refusal if it needs more than `max_rows` rows.
[[nodiscard]] Constraints constrain(const Network& network, const Signals& signals,
                                    std::size_t max_rows);

}  // namespace vcp::wasm2r1cs
