// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <openssl/types.h>

#include <memory>
#include <string>

#include "vcp/base/result.hpp"

namespace vcp::client {

/// A set of trusted certificate authorities.
using Authorities = std::shared_ptr<X509_STORE>;

/// Loads the system's certificate authorities, plus those in `ca_file` (PEM) if it is not empty.
[[nodiscard]] Result<Authorities> load_authorities(const std::string& ca_file);

}  // namespace vcp::client
