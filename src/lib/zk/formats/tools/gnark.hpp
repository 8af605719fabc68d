// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "formats/points.hpp"
#include "groth16/commitments.hpp"

// The binary formats of gnark. The readers fail as those of binary.hpp do.

namespace vcp::zk {

/// Reads the output of WriteTo or WriteRawTo, which does not say which hash the prover uses.
[[nodiscard]] Result<ExtendedKey> read_gnark_key(std::string_view bytes);

/// Returns true if the bytes are a gnark key at least up to the end of its IC points.
[[nodiscard]] bool begins_as_gnark_key(std::string_view bytes);

/// Read and write the part of a key that follows its IC points. Written points are uncompressed.
[[nodiscard]] std::vector<CommitmentKey> read_commitment_keys(PointReader& in, PointFormat format);
[[nodiscard]] std::string to_words(std::span<const CommitmentKey> keys);

/// Reads the output of WriteTo, WriteRawTo or MarshalSolidity. Fails unless it has exactly this
/// number of commitments, and they and their proof are on the curve.
[[nodiscard]] Result<ExtendedProof> read_gnark_proof(std::string_view bytes,
                                                     std::size_t commitments);

/// Returns true if a proof with this number of commitments can have this size.
[[nodiscard]] bool is_size_of_gnark_proof(std::size_t size, std::size_t commitments);

struct GnarkWitness {
  std::string_view public_values;  ///< 32 big-endian bytes each
  std::size_t secret_values;
};

/// Returns nullopt unless the bytes have the header and the size of a witness.
[[nodiscard]] std::optional<GnarkWitness> view_gnark_witness(std::string_view bytes);

}  // namespace vcp::zk
