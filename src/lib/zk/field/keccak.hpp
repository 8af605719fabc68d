// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace vcp::zk {

/// Returns the 32 bytes of Ethereum's Keccak-256, which differs from SHA3-256 in its padding.
/// OpenSSL has it only from version 3.2.
[[nodiscard]] std::string keccak256(std::string_view bytes);

}  // namespace vcp::zk
