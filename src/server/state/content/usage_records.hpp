// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "usage.hpp"

/// The records of Usage in Table::meta. docs/internals/storage.md has their format.
namespace vcp::server {

/// The key prefix of an owner's total. The prefix alone is the key that marks the store as counted.
inline constexpr std::string_view kTotalPrefix = "usage/";
inline constexpr std::string_view kHoldingPrefix = "holding/";

[[nodiscard]] std::string holding_key(std::string_view owner, const Digest& digest);

/// Reads a holding, which is empty if it is not stored. Fails with `corrupt` if it is damaged.
[[nodiscard]] Result<Holding> read_holding(const store::Backend& backend, std::string_view key);

/// Writes the holding, or erases its record if it has no references.
void put_holding(store::Batch& batch, std::string_view key, const Holding& holding);

void put_total(store::Batch& batch, std::string_view owner, std::uint64_t bytes);

}  // namespace vcp::server
