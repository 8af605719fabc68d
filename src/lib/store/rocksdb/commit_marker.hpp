// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

#include "rocksdb/checks/manifest.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/file.hpp"

namespace vcp::store {

/// A small file next to the database that records what the database must contain: the number of the
/// last acknowledged commit, and a fingerprint of the manifest.
///
/// The file is overwritten in place after the store has synced, but is not synced itself. It is
/// exact after `kill -9`, may lag behind the store after a power failure, and is never ahead of it.
/// A store that ends before the marker has therefore lost acknowledged commits.
/// docs/internals/storage.md describes the format.
///
/// One thread may call `write_commit` while another calls `write_manifest`.
class CommitMarker {
 public:
  /// Opens and locks the file, creating an empty one if necessary. Fails with `conflict` if another
  /// process holds the lock.
  [[nodiscard]] static Result<CommitMarker> open(const std::filesystem::path& path);

  struct Contents {
    std::uint64_t commit = 0;
    Manifest manifest{};
  };

  /// Reads the marker. Returns nullopt if the file is new or its first write was interrupted. Fails
  /// with `corrupt` if it is damaged.
  [[nodiscard]] Result<std::optional<Contents>> read() const;

  [[nodiscard]] Result<> write_commit(std::uint64_t number);
  [[nodiscard]] Result<> write_manifest(const Manifest& manifest);

  /// Durably writes both the commit number and the manifest.
  [[nodiscard]] Result<> set(const Contents& contents);

 private:
  CommitMarker(std::filesystem::path path, File file);

  std::filesystem::path path_;
  File file_;
};

}  // namespace vcp::store
