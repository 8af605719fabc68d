// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "r1cs/build.hpp"
#include "vcp/wasm2r1cs/compile.hpp"
#include "vcp/zk/field.hpp"

namespace vcp::wasm2r1cs {

/// A circuit whose witnesses are computed by interpreting its generator's rules, without compiling
/// a module.
class Simulated {
 public:
  /// Throws wasm::Refusal.
  Simulated(std::string_view binary, const Options& options);
  Simulated(const Simulated&) = delete;
  Simulated& operator=(const Simulated&) = delete;

  struct Witness {
    std::string refusal;  ///< why there is no witness
    std::vector<zk::Fr> values;
  };

  /// Computes the witness for the input signals, given in order. If `lie` is the index of a
  /// computed value, that value is falsified and later values are derived from it.
  [[nodiscard]] Witness run(const std::vector<std::uint64_t>& inputs, Wire lie = kOne) const;

  [[nodiscard]] bool satisfies(const std::vector<zk::Fr>& witness) const;

  /// Returns the index of the first unconstrained value, if any. Ignores inverses of zero, which
  /// are always unconstrained.
  [[nodiscard]] std::optional<Wire> find_freedom(const std::vector<zk::Fr>& witness) const;

  /// Returns an index at which a prover can falsify a value, derive the rest from it, and still
  /// satisfy the circuit. Tries about `most` evenly spaced indices.
  [[nodiscard]] std::optional<Wire> find_lie(const std::vector<std::uint64_t>& inputs,
                                             std::size_t most) const;

  [[nodiscard]] std::uint32_t rows() const { return constraints_.rows.count(); }
  [[nodiscard]] std::uint32_t revision() const { return built_.revision; }
  [[nodiscard]] bool cuts_a_loop() const;

 private:
  struct Row {
    FieldSum a;
    FieldSum b;
    FieldSum c;
  };

  BuildResult built_;
  const Lowered& lowered_ = built_.lowered;
  const Constraints& constraints_ = built_.constraints;
  std::vector<Row> rows_;
};

}  // namespace vcp::wasm2r1cs
