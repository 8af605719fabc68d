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

/// Whether this is a valid key name: not empty, UTF-8, without "+", spaces and control characters.
[[nodiscard]] bool is_key_name(std::string_view name);

/// A public key and its name.
struct VerifierKey {
  std::string name;
  ed25519::PublicKey key{};

  [[nodiscard]] KeyId id() const;

  /// "name+hash+base64": the id in hexadecimal, then the type and the public key in base64.
  [[nodiscard]] std::string to_string() const;

  /// Parses that form. Fails with `malformed`.
  [[nodiscard]] static Result<VerifierKey> parse(std::string_view text);

  friend bool operator==(const VerifierKey&, const VerifierKey&) = default;
};

/// Parses verifier keys, one per line, ignoring empty lines and those that begin
/// with "#". Fails with `malformed` and the line, or if there is no key at all.
[[nodiscard]] Result<std::vector<VerifierKey>> parse_verifier_keys(std::string_view text);

/// A signing key. Keep it secret.
class SignerKey {
 public:
  /// Fails with `invalid` if this is not a valid key name.
  [[nodiscard]] static Result<SignerKey> generate(std::string name, Random& random);

  /// Parses the result of `to_string`. Fails with `malformed`.
  [[nodiscard]] static Result<SignerKey> parse(std::string_view text);

  /// "PRIVATE+KEY+name+hash+base64", as in Go's sumdb/note.
  [[nodiscard]] std::string to_string() const;

  /// Returns the key of another name that follows from this one. It reveals nothing about this key.
  /// Fails with `invalid` if this is not a valid key name.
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

/// A parsed note. Do not trust its text before `verify_note`.
struct Note {
  /// A signature line. For signatures of another type, `bytes` can have any length.
  struct Signature {
    std::string name;
    KeyId key_id{};
    std::string bytes = {};
  };

  std::string text;  ///< including its last newline
  std::vector<Signature> signatures = {};
};

/// Parses a note. Fails with `malformed`, or `too_large` above the limits.
[[nodiscard]] Result<Note> parse_note(std::string_view bytes);

/// Returns those of `keys` that signed the note. Fails with `invalid` if one of their
/// signatures is invalid, or if none of them signed. Signatures by other keys are ignored.
[[nodiscard]] Result<std::vector<VerifierKey>> verify_note(const Note& note,
                                                           std::span<const VerifierKey> keys);

}  // namespace vcp::log
