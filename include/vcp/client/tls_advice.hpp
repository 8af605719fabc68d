// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "vcp/base/hash.hpp"
#include "vcp/client/url.hpp"

/// Explains TLS failures, and names the setting that would fix them.
namespace vcp::client {

/// Describes the problem with the server's certificate. `verdict` is OpenSSL's X509_V_* result.
[[nodiscard]] std::string certificate_problem(const Url& server, long verdict);

/// Does the same for a client that trusts only the authority with this fingerprint.
[[nodiscard]] std::string authority_problem(const Url& server, long verdict,
                                            const Digest& fingerprint);

/// Returns whether libcurl's handshake error means that the server does not speak TLS.
[[nodiscard]] bool is_non_tls_response(std::string_view message);

/// Returns a message suffix that suggests the other URL scheme (http or https).
[[nodiscard]] std::string scheme_advice(const Url& server);

}  // namespace vcp::client
