// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "build.hpp"
#include "vcp/circuit/compile.hpp"
#include "vcp/zk/field.hpp"

namespace vcp::circuit {

/// A circuit whose witnesses are made by the rules of its generator in C++: no module is compiled.
class Simulated {
 public:
  /// Throws wasm::Refusal.
  Simulated(std::string_view binary, const Options& options);
  Simulated(const Simulated&) = delete;
  Simulated& operator=(const Simulated&) = delete;

  struct Witness {
    std::string refusal;  ///< why there is none
    std::vector<zk::Fr> values;
  };

  /// The witness for these values of all input signals, in their order. At `lie`, if it is one that
  /// is computed, it gets another value, and what follows is computed from that.
  [[nodiscard]] Witness run(const std::vector<std::uint64_t>& inputs, Wire lie = kOne) const;

  [[nodiscard]] bool satisfies(const std::vector<zk::Fr>& witness) const;

  /// The first place whose value alone could be any other one, if there is any. Inverses of zero
  /// aside, which all could.
  [[nodiscard]] std::optional<Wire> find_freedom(const std::vector<zk::Fr>& witness) const;

  /// A place where a prover can lie, and go on from there as if it were true, without being caught.
  /// Tries about `most` of them, evenly spread.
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

  Built built_;
  const Lowered& lowered_ = built_.lowered;
  const Constraints& constraints_ = built_.constraints;
  std::vector<Row> rows_;
};

}  // namespace vcp::circuit
