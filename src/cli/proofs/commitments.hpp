// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <cstddef>
#include <string>
#include <string_view>

#include "salts.hpp"
#include "vcp/wasm2r1cs/call.hpp"

// Commitments to private arguments, which are created before a proof and checked against it.

namespace vcp::cli {

void declare_salt(CLI::App& verb, SaltArguments& arguments);

/// A manifest written by `vcp circuits compile`.
struct Manifest {
  std::string text;
  wasm2r1cs::ProvedFunction function;
};

[[nodiscard]] Result<Manifest> read_manifest_file(const std::string& path);

/// The commitment that a verifier expects in a proof.
class ExpectedCommitment {
 public:
  /// Fails if `number` is not a valid commitment, or if the manifest's circuit has no commitment.
  [[nodiscard]] static Result<ExpectedCommitment> read(std::string_view number,
                                                       const std::string& manifest_path);

  /// Checks that the public signals of a valid proof contain this commitment. Returns the reason if
  /// they do not, and "" if they do.
  [[nodiscard]] std::string find_flaw(std::string_view public_signals) const;

 private:
  std::string commitment_;  ///< in decimal
  std::size_t index_ = 0;
  std::size_t signals_ = 0;
};

}  // namespace vcp::cli
