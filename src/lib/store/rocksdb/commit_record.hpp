// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/store/backend.hpp"

namespace vcp::store {

/// The key of the commit record in Table::meta.
inline constexpr std::string_view kCommitKey = "commit";

/// A record included in every synced write. It holds the last commit number of that write and of
/// the previous one, so the writes in a log form a chain in which a missing link can be detected.
struct CommitRecord {
  std::uint64_t number;
  std::uint64_t previous;
};

/// Encodes the record as a version byte followed by both numbers in big-endian order.
[[nodiscard]] std::string encode(const CommitRecord& record);

/// Decodes a commit record. Returns nullopt if the bytes are invalid.
[[nodiscard]] std::optional<CommitRecord> decode_commit_record(std::string_view bytes);

/// Returns the commit record in `batch`, if any.
[[nodiscard]] std::optional<CommitRecord> find_commit_record(const Batch& batch);

}  // namespace vcp::store
