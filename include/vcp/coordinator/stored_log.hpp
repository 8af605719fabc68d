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

namespace vcp::coordinator {

/// A log that has ended: its last checkpoint, and its verifier keys, one per line.
struct EndedLog {
  std::string keys;
  std::string checkpoint;

  [[nodiscard]] std::string name() const { return keys.substr(0, keys.find('+')); }
};

/// The records of the transparency log in a store. Reading them needs no key, so a coordinator that
/// stands by can do it too. Reads fail with `corrupt` if the records are inconsistent.
class StoredLog {
 public:
  /// `backend` must outlive this object and the result of `tiles`.
  explicit StoredLog(const store::Backend& backend) : backend_(backend) {}

  /// Returns nothing for a log that has not begun.
  [[nodiscard]] Result<std::optional<std::string>> name() const;

  /// The earlier logs that this one continues, oldest first.
  [[nodiscard]] Result<std::vector<EndedLog>> ended() const;

  /// The tree of all entries.
  [[nodiscard]] Result<log::Tree> tree() const;

  /// The entries [first, last), all of which must be stored. `first` is the start of a bundle.
  [[nodiscard]] Result<std::vector<Digest>> entries(std::uint64_t first, std::uint64_t last) const;

  [[nodiscard]] log::ReadTile tiles() const;

  static void put_name(store::Batch& batch, std::string_view name);

  /// Ends the log, which has `number` ended logs before it. The next one has no name yet.
  static void put_ended(store::Batch& batch, std::uint64_t number, const EndedLog& ended);

  /// Adds entries from index `first` on.
  static void put_entries(store::Batch& batch, std::uint64_t first,
                          std::span<const Digest> entries);

  static void put_tile(store::Batch& batch, const log::StoredTile& tile);

 private:
  [[nodiscard]] Result<std::uint64_t> size() const;

  const store::Backend& backend_;
};

}  // namespace vcp::coordinator
