// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "cli/command.hpp"
#include "vcp/circuit/call.hpp"
#include "vcp/zk/field.hpp"

// Commitments to private arguments that are made before the proof, and checked after it.

namespace vcp::cli {

/// Declares a flag that is set even by an empty value, so that an unset shell variable is noticed.
CLI::Option* add_text(CLI::App& verb, const std::string& name, std::optional<std::string>& value,
                      const std::string& help);

/// `--salt` and `--salt-file`, of which at most one is given.
struct SaltArguments {
  std::optional<std::string> number = {};
  std::optional<std::string> file = {};

  [[nodiscard]] bool are_given() const { return number || file; }
};

void declare_salt(CLI::App& verb, SaltArguments& arguments);

/// Reads the salt for a call; nothing if none is given. Fails if the call has no private arguments,
/// or if the salt's file names a commitment that the call does not open.
[[nodiscard]] Result<std::optional<zk::Fr>> read_given_salt(const SaltArguments& arguments,
                                                            const circuit::Call& call);

/// The manifest of `vcp circuits compile`.
struct Manifest {
  std::string text;
  circuit::ProvedFunction function;
};

[[nodiscard]] Result<Manifest> read_manifest_file(const std::string& path);

/// The commitment that a verifier expects in a proof.
class ExpectedCommitment {
 public:
  /// Fails if `number` is no commitment, or if the manifest's circuit has none.
  [[nodiscard]] static Result<ExpectedCommitment> read(std::string_view number,
                                                       const std::string& manifest_path);

  /// Says why the public signals of a valid proof lack this commitment; empty if they have it.
  [[nodiscard]] std::string find_flaw(std::string_view public_signals) const;

 private:
  std::string commitment_;  ///< in decimal
  std::size_t index_ = 0;
  std::size_t signals_ = 0;
};

/// Adds `vcp proofs commit`.
void add_commit(CLI::App& proofs, Commands& commands);

}  // namespace vcp::cli
