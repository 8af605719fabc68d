// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "engine/command.hpp"
#include "state/content/contents.hpp"

namespace vcp::server {

/// Records a circuit unless the owner has it already. Fails with `no_space` if it exceeds the
/// owner's quota.
struct PutCircuit {
  Circuit circuit;
  Contents::Pin pin;

  [[nodiscard]] Result<Stored<Circuit>> run(Transaction& transaction) const;
};

/// Attaches a proving key or a witness generator to a circuit, and yields whether that changed the
/// circuit. Fails with `conflict` while unfinished tasks need the current file.
struct PutCircuitFile {
  std::string owner;
  Digest circuit;
  std::optional<StoredFile> Circuit::* member;  ///< selects one of the two files
  StoredFile file;                              ///< must be pinned
  std::uint32_t proving_mb = 0;                 ///< for a proving key: the memory needed to prove

  [[nodiscard]] Result<bool> run(Transaction& transaction) const;
};

/// Records the function that a circuit was compiled from, and yields whether that changed the
/// circuit. Fails with `invalid` if the manifest belongs to another circuit, and with `conflict`
/// while unfinished tasks need the current one.
struct PutManifest {
  std::string owner;
  Digest circuit;
  wasm2r1cs::ProvedFunction function;

  [[nodiscard]] Result<bool> run(Transaction& transaction) const;
};

}  // namespace vcp::server
