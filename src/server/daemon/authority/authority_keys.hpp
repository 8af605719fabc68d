// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <openssl/types.h>

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "daemon/identity/formats.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"

namespace vcp::daemon {

/// A private key on the curve P-256, which every browser and TLS library accepts.
struct TlsKey {
  std::shared_ptr<EVP_PKEY> key;
  std::string pem;
  Digest fingerprint;

  [[nodiscard]] static Result<TlsKey> generate();

  /// Reads the first key in PEM. Fails with `malformed` if it is damaged or of another kind.
  [[nodiscard]] static Result<TlsKey> parse(std::string_view text);
};

/// The contents of the file `authority.key`: keys in PEM, and the lines `# mesh ID` and `# replaces
/// FINGERPRINT`.
struct AuthorityKeys {
  static constexpr std::size_t kMaxKeys = 2;

  std::vector<TlsKey> keys = {};      ///< the current key is last; a retiring one may precede it
  std::vector<Digest> replaced = {};  ///< earlier authorities that the operator has replaced
  MeshId mesh = {};                   ///< set once the keys have been used

  [[nodiscard]] const TlsKey& current() const { return keys.back(); }

  /// Returns true if these keys are the authority with this fingerprint, or its successor.
  [[nodiscard]] bool continues(const Digest& fingerprint) const;
};

[[nodiscard]] std::string to_text(const AuthorityKeys& file);

/// Fails with `malformed` unless the text has one or two keys.
[[nodiscard]] Result<AuthorityKeys> parse_authority_keys(std::string_view text);

}  // namespace vcp::daemon
