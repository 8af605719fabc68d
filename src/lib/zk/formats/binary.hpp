// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "vcp/base/result.hpp"
#include "vcp/zk/groth16.hpp"

// Binary formats of keys and proofs. Each reader fails with `invalid` and the reason on input that
// the corresponding library would not write; see PointReader. Only `prepare` checks whether a key
// is safe.

namespace vcp::zk {

/// Reads the output of ark-groth16's serialize_compressed or serialize_uncompressed.
[[nodiscard]] Result<VerifyingKey> read_arkworks_key(std::string_view bytes);
[[nodiscard]] Result<Proof> read_arkworks_proof(std::string_view bytes);

/// Reads A, B and C as EIP-197 words, the form that Ethereum contracts accept.
[[nodiscard]] Result<Proof> read_words_proof(std::string_view bytes);

/// Reads and writes our storage format for keys: α, β, γ, δ and each IC as EIP-197 words.
[[nodiscard]] Result<VerifyingKey> read_words_key(std::string_view bytes);
[[nodiscard]] std::string to_words(const VerifyingKey& key);

}  // namespace vcp::zk
