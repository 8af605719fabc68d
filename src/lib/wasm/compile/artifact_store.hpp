// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <initializer_list>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/claim.hpp"
#include "vcp/base/system/digest_directory.hpp"

namespace vcp::wasm {

/// A private directory of machine code files, each authenticated by a MAC whose key is stored in
/// the same directory. Safe across threads and processes, because files are created by an atomic
/// rename and read in full.
class ArtifactStore {
 public:
  /// The contents of one file.
  struct Entry {
    std::unique_ptr<const std::string> file;  ///< owns the bytes of the other members
    std::string_view binary;
    std::string_view artifact;
  };

  /// Creates the directory and the key if missing. Fails with `io` if other users have access.
  [[nodiscard]] static Result<ArtifactStore> open(std::filesystem::path directory,
                                                  std::uint64_t budget_bytes);

  /// Returns the named entry, or nullopt if it is missing or fails authentication. An entry that
  /// fails authentication is logged and deleted.
  [[nodiscard]] std::optional<Entry> load(const Digest& name) const;

  /// Returns whether there is a file of this name, without authenticating it.
  [[nodiscard]] bool contains(const Digest& name) const;

  /// Returns whether an entry of this size could be saved without evicting another.
  [[nodiscard]] bool has_room(std::uint64_t bytes) const;

  /// Stores an entry, then evicts the least recently used entries to stay within the budget. A
  /// failure is only logged, and causes a cache miss later.
  void save(const Digest& name, std::string_view binary, std::string_view artifact) const;

  /// Waits while another process is making the entry, as FileClaim::await does.
  [[nodiscard]] FileClaim claim(const Digest& name, std::chrono::seconds patience,
                                const std::stop_token& stop) const;

 private:
  using Key = std::array<std::uint8_t, 32>;

  ArtifactStore(DigestDirectory files, std::uint64_t budget_bytes, const Key& key)
      : files_(std::move(files)), budget_bytes_(budget_bytes), key_(key) {}

  [[nodiscard]] std::string mac(const Digest& name,
                                std::initializer_list<std::string_view> content) const;

  DigestDirectory files_;
  std::uint64_t budget_bytes_;
  Key key_;
};

}  // namespace vcp::wasm
