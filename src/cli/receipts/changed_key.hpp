// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "vcp/log/note.hpp"

/// Explains checkpoints that none of the trusted keys has signed. Anyone can make one, so the
/// advice never offers the new key, and always leads to the operator.
namespace vcp::cli {

/// The claims of a checkpoint with only unknown signers. None of them is verified.
struct UnknownSigner {
  std::string log_name;  ///< safe to print
  bool is_another_log;   ///< whether none of the trusted keys has that name
};

/// Returns nothing if the checkpoint is malformed, or if a signature names one of `keys`.
[[nodiscard]] std::optional<UnknownSigner> find_unknown_signer(
    std::string_view checkpoint, std::span<const log::VerifierKey> keys);

/// Returns the likely cause and the remedy, as sentences to append to an error's message.
[[nodiscard]] std::string explain_signer(const UnknownSigner& signer);

}  // namespace vcp::cli
