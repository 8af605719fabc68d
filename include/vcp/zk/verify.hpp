// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "vcp/base/result.hpp"

namespace vcp::zk {

/// The result of verifying a proof, with the reason if it is invalid.
struct Finding {
  bool valid = false;
  std::string reason = {};  ///< empty if valid
};

/// Verifies a proof, given the contents of three files from the tools in
/// docs/reference/proof-formats.md: the verification key or zkVM program; the proof
/// or seal; and the public signals or the program's output. Fails if one
/// of them cannot be parsed, or if proofs under the key could be forged.
[[nodiscard]] Result<Finding> verify_proof(std::string_view key, std::string_view proof,
                                           std::string_view statement);

/// Returns true if the file, a verification key or a `.zkey`, is from `vcp circuits setup
/// --development`. Anyone can forge proofs that are valid under such a key.
[[nodiscard]] bool is_development_key(std::string_view key);

}  // namespace vcp::zk
