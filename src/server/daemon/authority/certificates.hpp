// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "authority_keys.hpp"
#include "server_names.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/http/tls.hpp"

namespace vcp::daemon {

/// A server's certificate is valid from before it is issued, for clocks in the wrong time zone.
inline constexpr std::chrono::days kCertificateBackdating{2};
inline constexpr std::chrono::days kCertificateLifetime{90};

struct IssuedCertificates {
  http::TlsPem server;    ///< the chain ends with the authority, which clients find by fingerprint
  std::string authority;  ///< the current key's self-signed certificate, in PEM
  std::string text;       ///< the key and all certificates, for read_certificates()
  Time issued_at;
};

/// Makes a new server key, and the certificates for it and for the authority. The authority's
/// certificate does not expire, and permits no DNS names but those in `names`. A retiring key signs
/// the current one, so that clients that trust either accept the chain.
[[nodiscard]] Result<IssuedCertificates> issue_certificates(const AuthorityKeys& authority,
                                                            const ServerNames& names, Time now);

/// Reads the `text` of earlier certificates, whatever their age. Fails with `malformed` if it is
/// damaged, and with `conflict` if issue_certificates() would now state anything else in them.
[[nodiscard]] Result<IssuedCertificates> read_certificates(std::string_view text,
                                                           const AuthorityKeys& authority,
                                                           const ServerNames& names);

}  // namespace vcp::daemon
