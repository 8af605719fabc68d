// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/signature.hpp"

/// Signed notes as in C2SP signed-note: a text, a blank line, and a line
/// for each signature. Only Ed25519 keys (signature type 1) are supported.
namespace vcp::log {

/// The first four bytes of SHA-256(name || "\n" || 0x01 || public
/// key). Together with the name, it identifies the key that signed.
using KeyId = std::array<std::uint8_t, 4>;

/// Returns whether `name` is a valid key name: non-empty UTF-8 without "+", spaces or control
/// characters.
[[nodiscard]] bool is_key_name(std::string_view name);

/// A public key and its name.
struct VerifierKey {
  std::string name;
  ed25519::PublicKey key{};

  [[nodiscard]] KeyId id() const;

  /// Returns "name+hash+base64": the name, the id in hex, and the type and public key in base64.
  [[nodiscard]] std::string to_string() const;

  /// Parses the output of `to_string`. Fails with `malformed`.
  [[nodiscard]] static Result<VerifierKey> parse(std::string_view text);

  friend bool operator==(const VerifierKey&, const VerifierKey&) = default;
};

/// Parses verifier keys, one per line, ignoring empty lines and lines that begin with "#". Fails
/// with `malformed` if a line is invalid or there are no keys.
[[nodiscard]] Result<std::vector<VerifierKey>> parse_verifier_keys(std::string_view text);

/// A signing key. Keep it secret.
class SignerKey {
 public:
  /// Generates a random key. Fails with `invalid` if `name` is not a valid key name.
  [[nodiscard]] static Result<SignerKey> generate(std::string name, Random& random);

  /// Parses the result of `to_string`. Fails with `malformed`.
  [[nodiscard]] static Result<SignerKey> parse(std::string_view text);

  /// Returns "PRIVATE+KEY+name+hash+base64", as in Go's sumdb/note.
  [[nodiscard]] std::string to_string() const;

  /// Deterministically derives a key with another name. The new key reveals nothing about this one.
  /// Fails with `invalid` if `name` is not a valid key name.
  [[nodiscard]] Result<SignerKey> derive(std::string name) const;

  [[nodiscard]] const VerifierKey& verifier() const { return verifier_; }
  [[nodiscard]] ed25519::Signature sign(std::string_view text) const;

 private:
  SignerKey(std::string name, const ed25519::Seed& seed);

  VerifierKey verifier_;
  ed25519::Seed seed_;
};

/// Signs a text with each of the keys, in order. The text must end
/// with a newline and must not contain any other control characters.
[[nodiscard]] std::string sign_note(std::string_view text, std::span<const SignerKey> keys);

inline constexpr std::size_t kMaxNoteBytes = 1024 * 1024;
inline constexpr std::size_t kMaxNoteSignatures = 100;

/// A parsed note. Do not trust its text until `verify_note` has succeeded.
struct Note {
  /// A signature line. For signature types other than Ed25519, `bytes` can have any length.
  struct Signature {
    std::string name;
    KeyId key_id{};
    std::string bytes = {};
  };

  std::string text;  ///< including the final newline
  std::vector<Signature> signatures = {};
};

/// Parses a note. Fails with `malformed`, or with `too_large` if it exceeds the limits above.
[[nodiscard]] Result<Note> parse_note(std::string_view bytes);

/// Returns the keys in `keys` that signed the note. Fails with `invalid` if one of their signatures
/// is invalid, or if none of them signed. Signatures by other keys are ignored.
[[nodiscard]] Result<std::vector<VerifierKey>> verify_note(const Note& note,
                                                           std::span<const VerifierKey> keys);

}  // namespace vcp::log
