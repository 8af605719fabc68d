// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "code_writer.hpp"
#include "engine_code.hpp"
#include "float_effects.hpp"
#include "value_uses.hpp"
#include "vcp/wasm/decoder.hpp"

namespace vcp::wasm {

/// Makes one function behave as if every NaN that it computes were replaced by the canonical NaN.
///
/// Arithmetic and comparisons cannot tell one NaN from another, so a value that only they use is
/// left as the processor computed it. A value that also has other uses can be *postponed*: its
/// local gets a *shadow* that holds the same value with any NaN. Arithmetic reads the shadow,
/// everything else reads the local, and the engine makes that canonical only where it is read. A
/// NaN that is only copied never changes.
class CanonicalNans {
 public:
  /// Analyses the function, and adds the locals that it needs to `code`.
  CanonicalNans(const DecodedFunction& function, CodeWriter& code);

  /// Initializes the shadows of the parameters.
  void at_entry();

  /// Writes an instruction, or the instructions that replace it.
  void write(std::size_t index, EngineCode& engine);

  /// Returns the local from which arithmetic most likely reads the value of `local`.
  [[nodiscard]] std::uint32_t read_by_arithmetic(std::uint32_t local) const;

  /// Returns the code that pushes the constant which a vector instruction needs, or nothing.
  [[nodiscard]] std::string_view vector_constant(std::size_t index) const;

  /// Gives a local's shadows the value that it has been set to.
  void renew_shadows(std::uint32_t local);

  /// Replaces each NaN of this precision in a local with the canonical one, if the function
  /// computes in it. This reads the shadow, so the engine need not keep the local up to date.
  void forget_payloads(std::uint32_t local, Precision precision);

 private:
  /// An instruction, and the fate of the value that it produces.
  struct Step {
    FloatEffect effect = {};
    bool ends_straight_line = false;
    Uses uses = kExactUse;
    bool is_postponed = false;
  };

  /// For each precision, the index of a local or 0 for none. No added local has the index 0.
  using ByPrecision = std::array<std::uint32_t, 3>;

  void find_uses();
  void choose_postponed();
  void add_shadows();
  void add_temporaries();

  void finish_arithmetic(std::size_t index);
  void write_assignment(std::size_t index);
  void write_read(std::size_t index);
  void canonicalize(Precision precision, std::uint32_t temporary);
  void canonicalize_by_branch(Precision precision);

  [[nodiscard]] std::uint32_t shadow_or_local(std::uint32_t local, Precision precision) const;
  [[nodiscard]] std::uint32_t local_of(std::size_t index) const;
  [[nodiscard]] bool is_assignment(std::size_t index) const;
  [[nodiscard]] bool is_read(std::size_t index) const;
  [[nodiscard]] bool shows_nan(std::size_t index) const;
  [[nodiscard]] bool prefers_branch(std::size_t index) const;
  [[nodiscard]] bool is_assigned_to_shadow(std::size_t index) const;

  const DecodedFunction& function_;
  CodeWriter& code_;
  std::vector<Step> steps_;
  std::uint8_t computed_ = no_precision;  ///< the set of precisions that the function computes in
  std::vector<ByPrecision> shadows_;      ///< for each local of the program
  bool uses_branches_ = false;
  ByPrecision scalar_temporaries_{};
  std::uint32_t vector_temporary_ = 0;
};

}  // namespace vcp::wasm
