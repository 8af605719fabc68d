// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "formats/findings.hpp"
#include "vcp/zk/groth16.hpp"

// The files verification.key and proof.json of ZoKrates. The readers record problems as those of
// snarkjs.hpp do.

namespace vcp::zk {

/// Returns true for a key of any of ZoKrates' schemes, so that the others can be refused by name.
[[nodiscard]] bool is_zokrates_key(const json::Value& json);

[[nodiscard]] std::optional<VerifyingKey> read_zokrates_key(const json::Value& json,
                                                            const std::string& pointer,
                                                            Findings& findings);

struct ZokratesProof {
  Proof proof;
  std::vector<Fr> inputs;  ///< the public arguments, followed by the results
};

[[nodiscard]] ZokratesProof read_zokrates_proof(const json::Value& json, const std::string& pointer,
                                                Findings& findings);

/// Reads an array in the form of a proof's `inputs`.
[[nodiscard]] std::vector<Fr> read_zokrates_inputs(const json::Value& json,
                                                   const std::string& pointer, Findings& findings);

}  // namespace vcp::zk
