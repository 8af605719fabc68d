// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "vcp/zk/field.hpp"

namespace vcp::zk {

/// The function with which gnark turns a commitment into a signal. The values are stored.
enum class HashToField : std::uint8_t { gnark_default, keccak256, sha256 };

[[nodiscard]] std::span<const std::string_view> names_of(HashToField);
[[nodiscard]] std::string_view to_string(HashToField hash);

[[nodiscard]] Fr hash_to_field(HashToField hash, std::string_view bytes);

/// Computes hash_to_field of RFC 9380 with SHA-256. The domain separation tag has at most 255
/// bytes.
[[nodiscard]] Fr hash_with_tag(std::string_view tag, std::string_view bytes);

}  // namespace vcp::zk
