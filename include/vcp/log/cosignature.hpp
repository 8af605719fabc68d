// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/base/signature.hpp"
#include "vcp/log/note.hpp"

/// Cosignatures as in C2SP tlog-cosignature: additional signature lines on a checkpoint. With each,
/// a witness attests that the checkpoint extends all those that it has previously signed for the
/// log. Only Ed25519 keys (signature type 4, "cosignature/v1") are supported.
namespace vcp::log {

/// The name and the public key of a witness.
struct WitnessKey {
  std::string name;
  ed25519::PublicKey key{};

  /// Returns the first four bytes of SHA-256(name || "\n" || 0x04 || public key).
  [[nodiscard]] KeyId id() const;

  /// Returns "name+hash+base64", the verifier key that a witness publishes.
  [[nodiscard]] std::string to_string() const;

  /// Parses the output of `to_string`. Fails with `malformed`, including for a log key (type 1).
  [[nodiscard]] static Result<WitnessKey> parse(std::string_view text);

  friend bool operator==(const WitnessKey&, const WitnessKey&) = default;
};

/// Parses witness keys, one per line, ignoring surrounding white space, empty lines and lines that
/// begin with "#". Fails with `malformed` if a line is invalid or there are no keys.
[[nodiscard]] Result<std::vector<WitnessKey>> parse_witness_keys(std::string_view text);

/// Counts the distinct witnesses among `keys`. Keys with the same name belong to one witness. So
/// do equal public keys, because a cosignature does not cover the name and could be relabelled.
[[nodiscard]] std::size_t count_witnesses(std::span<const WitnessKey> keys);

/// Returns the keys in `keys` that cosigned the note, one per distinct witness, so the size of the
/// result is the k in "k of n". The result may be empty. Signatures by other keys are ignored.
/// Fails with `invalid` if a signature that names one of `keys` is invalid. Does not check the
/// log's own signature; use `open_checkpoint` for that.
[[nodiscard]] Result<std::vector<WitnessKey>> verify_cosignatures(const Note& note,
                                                                  std::span<const WitnessKey> keys);

/// Returns the signature line of `key`, with its newline, from a witness's `response` to the
/// signed `checkpoint`. The line is verified and can be appended to the checkpoint. Fails with
/// `malformed` if the response is not a list of signature lines, and with `invalid` if it has no
/// valid cosignature by `key`.
[[nodiscard]] Result<std::string> extract_cosignature(std::string_view checkpoint,
                                                      std::string_view response,
                                                      const WitnessKey& key);

}  // namespace vcp::log
