// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/zk/circuit.hpp"

// Verifies proofs from files, without a server.
// JSON may have a byte-order mark or be in UTF-16.

namespace vcp::zk {

/// The contents of three files.
struct ProofFiles {
  /// A body of POST /circuits, such as a snarkjs key, or the
  /// bytes of a gnark or arkworks key. The format is detected.
  std::string_view key;
  /// JSON of snarkjs or ZoKrates, or a gnark or arkworks proof
  /// or a seal, as bytes, in hexadecimal or in base64.
  std::string_view proof;
  /// A JSON array of public signals, gnark's public witness, or the bytes of a receipt's journal or
  /// public values. Without it, a proof of ZoKrates is checked against its own inputs.
  std::optional<std::string_view> statement;
};

/// Converts a key file to a body for POST /circuits. A JSON file is returned unchanged.
[[nodiscard]] Result<std::string> circuit_body(std::string_view key,
                                               std::shared_ptr<const ReceiptVerifiers> verifiers);

/// Works like circuit_body(), and names the hash of the key's commitments. Fails unless the key is
/// gnark's, or if the file names another hash.
[[nodiscard]] Result<std::string> circuit_body_with_hash(std::string_view key,
                                                         std::string_view hash_to_field);

/// Returns true for a binary witness of gnark that has secret values, also if it is encoded as
/// text.
[[nodiscard]] bool is_secret_witness(std::string_view file);

/// Verifies a proof. Fails if a file cannot be parsed or the key is unsafe.
[[nodiscard]] Result<Outcome> verify_files(const ProofFiles& files,
                                           std::shared_ptr<const ReceiptVerifiers> verifiers);

/// Returns true if `object`, which has a member `proof`, leaves the choice of the public signals to
/// that proof. Only those of ZoKrates contain any.
[[nodiscard]] bool has_signals_from_prover(const Circuit& circuit, const json::Value& object);

/// The outcome for a proof that may have been given without expected signals.
struct FileOutcome : Outcome {
  bool signals_from_prover = false;  ///< set only if the proof is valid
};

/// Verifies many proofs under one key, from a JSON file with the array `proofs` of POST
/// /proofs/verify/batch, or an object that contains it. Unreadable proofs are invalid.
[[nodiscard]] Result<std::vector<FileOutcome>> verify_batch_file(
    std::string_view key, std::string_view batch, std::shared_ptr<const ReceiptVerifiers> verifiers,
    Random& random);

}  // namespace vcp::zk
