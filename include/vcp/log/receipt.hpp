// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/log/checkpoint.hpp"
#include "vcp/log/merkle.hpp"
#include "vcp/log/note.hpp"

/// A receipt with proof that it is in the log:
///
///     {"receipt": {…}, "leaf_index": 7, "tree_size": 9, "inclusion_proof": ["base64", …],
///      "checkpoint": "a signed note"}
///
/// The log entry is the SHA-256 of the receipt in canonical JSON. These functions do not interpret
/// the receipt's contents; `check_receipt` does.
namespace vcp::log {

/// A receipt's position in a checkpoint's tree, with its inclusion proof.
struct Evidence {
  std::uint64_t leaf_index = 0;
  std::uint64_t tree_size = 0;
  Proof inclusion_proof;
  std::string checkpoint;  ///< the signed note
};

/// Returns the JSON shown above. `receipt` must be JSON, preferably in canonical form.
[[nodiscard]] std::string receipt_with_evidence(std::string_view receipt, const Evidence& evidence);

/// The result of a successful verification.
struct VerifiedReceipt {
  std::string receipt;  ///< in canonical form
  Digest digest;        ///< the receipt's SHA-256, which is the log entry
  std::uint64_t leaf_index = 0;
  SignedCheckpoint checkpoint;
};

inline constexpr std::size_t kMaxReceiptBytes = 16 * 1024 * 1024;

/// Verifies offline that the receipt is the stated leaf of a tree whose head was signed
/// by one of `keys`. The first check that fails determines the error: `too_large`,
/// `malformed` if this is not JSON, otherwise `invalid` with a pointer to the member.
[[nodiscard]] Result<VerifiedReceipt> verify_receipt(std::string_view json,
                                                     std::span<const VerifierKey> keys);

}  // namespace vcp::log
