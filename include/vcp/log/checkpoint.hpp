// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/log/merkle.hpp"
#include "vcp/log/note.hpp"

/// Checkpoints as in C2SP tlog-checkpoint: a tree head in the text of a signed note.
namespace vcp::log {

struct Checkpoint {
  std::string origin;  ///< identifies the log, and is the name of its keys
  TreeHead tree;

  friend bool operator==(const Checkpoint&, const Checkpoint&) = default;
};

/// Returns the text to be signed: the origin, the size and the base64 root, one per line.
[[nodiscard]] std::string to_text(const Checkpoint& checkpoint);

/// Parses a checkpoint's text, ignoring any extension lines. Fails with `malformed`.
[[nodiscard]] Result<Checkpoint> parse_checkpoint(std::string_view text);

/// A checkpoint with a valid signature.
struct SignedCheckpoint {
  Checkpoint checkpoint;
  std::vector<VerifierKey> signers;
};

/// Parses a signed note as a checkpoint and verifies it. It must be signed by at least one of
/// `keys` whose name equals the origin. Fails with `malformed`, `too_large` or `invalid`.
[[nodiscard]] Result<SignedCheckpoint> open_checkpoint(std::string_view note,
                                                       std::span<const VerifierKey> keys);

}  // namespace vcp::log
