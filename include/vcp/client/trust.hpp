// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <openssl/types.h>

#include <memory>
#include <optional>
#include <string>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"

namespace vcp::client {

/// The certificate authorities that a client trusts.
struct Authorities {
  std::shared_ptr<X509_STORE> store;
  std::optional<Digest> fingerprint = {};  ///< of the only trusted authority; `store` is then empty

  /// Makes the handshakes of `context` fail unless the server's certificate is from one of these
  /// authorities. This object must outlive them.
  void apply_to(SSL_CTX& context);
};

/// Loads the system's certificate authorities, plus those in `ca_file` (PEM) if it is not empty. If
/// there is a `fingerprint`, trusts only that authority instead.
[[nodiscard]] Result<std::shared_ptr<Authorities>> load_authorities(
    const std::string& ca_file, const std::optional<Digest>& fingerprint);

}  // namespace vcp::client
