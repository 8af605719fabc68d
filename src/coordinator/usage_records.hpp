// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "vcp/coordinator/usage.hpp"

/// The records of Usage in Table::meta. docs/storage.md has their format.
namespace vcp::coordinator {

/// Followed by an owner's name for its total. By itself it marks the store as counted.
inline constexpr std::string_view kTotalPrefix = "usage/";
inline constexpr std::string_view kHoldingPrefix = "holding/";

[[nodiscard]] std::string holding_key(std::string_view owner, const Digest& digest);

/// Returns an empty holding if there is none, and `corrupt` if it is damaged.
[[nodiscard]] Result<Holding> read_holding(const store::Backend& backend, std::string_view key);

/// Erases the record if the holding has no references.
void put_holding(store::Batch& batch, std::string_view key, const Holding& holding);

void put_total(store::Batch& batch, std::string_view owner, std::uint64_t bytes);

}  // namespace vcp::coordinator
