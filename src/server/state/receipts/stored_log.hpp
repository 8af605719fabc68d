// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/log/tree.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::server {

/// A log that has ended: its last checkpoint, and its verifier keys, one per line.
struct EndedLog {
  std::string keys;
  std::string checkpoint;

  [[nodiscard]] std::string name() const { return keys.substr(0, keys.find('+')); }
};

/// The stored records of the transparency log. Reading them requires no signing key, so a standby
/// coordinator can read them too. Reads fail with `corrupt` if the records are inconsistent.
class StoredLog {
 public:
  /// `backend` must outlive this object and the result of `tiles`.
  explicit StoredLog(const store::Backend& backend) : backend_(backend) {}

  /// Returns the log's name, or nothing if the log has not been started.
  [[nodiscard]] Result<std::optional<std::string>> name() const;

  /// Returns the earlier logs that this one continues, oldest first.
  [[nodiscard]] Result<std::vector<EndedLog>> ended() const;

  /// Returns the tree of all entries.
  [[nodiscard]] Result<log::Tree> tree() const;

  /// Returns the entries [first, last), which must all be stored. `first` must start a bundle.
  [[nodiscard]] Result<std::vector<Digest>> entries(std::uint64_t first, std::uint64_t last) const;

  [[nodiscard]] log::ReadTile tiles() const;

  static void put_name(store::Batch& batch, std::string_view name);

  /// Ends the current log and clears the stored name. `number` is the count of earlier ended logs.
  static void put_ended(store::Batch& batch, std::uint64_t number, const EndedLog& ended);

  /// Adds entries, starting at index `first`.
  static void put_entries(store::Batch& batch, std::uint64_t first,
                          std::span<const Digest> entries);

  static void put_tile(store::Batch& batch, const log::StoredTile& tile);

 private:
  [[nodiscard]] Result<std::uint64_t> size() const;

  const store::Backend& backend_;
};

}  // namespace vcp::server
