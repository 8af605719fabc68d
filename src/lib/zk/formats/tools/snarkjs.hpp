// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "formats/findings.hpp"
#include "vcp/base/json.hpp"
#include "vcp/zk/groth16.hpp"

// The JSON format of snarkjs, also used with circom and rapidsnark. Only the canonical form that
// snarkjs writes is accepted: decimal strings below their prime and without leading zeros, and
// z = 1. `pointer` is the location of the value in the request.

namespace vcp::zk {

/// Reads a verification key. A bad value counts as a shape error, because there is no proof to
/// declare invalid. The precomputed member vk_alphabeta_12 is ignored.
[[nodiscard]] std::optional<VerifyingKey> read_snarkjs_key(const json::Value& json,
                                                           const std::string& pointer,
                                                           Findings& findings);

/// Reads a proof. The result is meaningless if a problem was recorded in `findings`.
[[nodiscard]] Proof read_snarkjs_proof(const json::Value& json, const std::string& pointer,
                                       Findings& findings);

/// Reads an array of `count` public signals as decimal strings. All formats use this encoding.
[[nodiscard]] std::vector<Fr> read_signals(const json::Value& json, const std::string& pointer,
                                           std::size_t count, Findings& findings);

/// Formats a verification key as snarkjs exports it. `alpha_beta` holds the coefficients of e(α,
/// β), starting with c0.c0.
[[nodiscard]] std::string to_snarkjs_json(const VerifyingKey& key,
                                          const std::array<Fp2, 6>& alpha_beta);

}  // namespace vcp::zk
