// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"

struct evp_pkey_st;  // OpenSSL's EVP_PKEY

/// The conventions for a mesh's own certificate authority, shared by clients and the coordinator.
namespace vcp::client {

/// The name in every certificate that a mesh's authority issues. A client that trusts a fingerprint
/// checks this name instead of the URL's host, so any address that reaches the coordinator works.
/// No public authority may issue it (RFC 6761), so the fingerprint of one gives nobody access.
inline constexpr std::string_view kCoordinatorName = "coordinator.vcp.invalid";

/// Returns an authority's fingerprint: the SHA-256 of its public key as a DER SubjectPublicKeyInfo.
/// Unlike a hash of its certificate, this stays the same when the permitted names change.
[[nodiscard]] Digest fingerprint_of(const evp_pkey_st& key);

/// Parses `sha256:` and 64 hexadecimal digits. Fails with `invalid`.
[[nodiscard]] Result<Digest> parse_fingerprint(std::string_view text);

/// Returns what is wrong with a fingerprint, or "" if it is valid. Suits the check of an option.
[[nodiscard]] std::string fingerprint_problem(const std::string& text);

}  // namespace vcp::client
