// SPDX-License-Identifier: Apache-2.0
#include "vcp/client/authority.hpp"

#include <openssl/x509.h>

#include <algorithm>

#include "vcp/base/text/ascii.hpp"

namespace vcp::client {

Digest fingerprint_of(const EVP_PKEY& key) {
  unsigned char* der = nullptr;
  const int size = i2d_PUBKEY(&key, &der);
  const Digest digest =
      sha256({reinterpret_cast<const char*>(der), static_cast<std::size_t>(std::max(size, 0))});
  OPENSSL_free(der);
  return digest;
}

Result<Digest> parse_fingerprint(std::string_view text) {
  if (const auto digest = Digest::parse(lower_case(text))) return *digest;
  // The text is not repeated, because it may be a token that was given by mistake.
  return fail(Code::invalid,
              "a fingerprint is sha256: and 64 hexadecimal digits; copy all of it from the "
              "coordinator's log");
}

std::string fingerprint_problem(const std::string& text) {
  const Result<Digest> parsed = parse_fingerprint(text);
  return parsed ? std::string() : parsed.error().message;
}

}  // namespace vcp::client
