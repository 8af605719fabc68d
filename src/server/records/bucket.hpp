// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"
#include "vcp/store/backend.hpp"

/// The records of a mesh whose content is in a bucket, and the keys in that bucket.
/// docs/internals/storage.md describes both.
namespace vcp::server {

struct BucketRecord {
  std::string url = {};     ///< empty unless the content is in a bucket
  bool is_moving = false;   ///< the content is not all there yet
  bool has_rivals = false;  ///< the store is known to have a copy that went another way

  [[nodiscard]] bool has_all_content() const { return !url.empty() && !is_moving; }

  [[nodiscard]] static Result<BucketRecord> read(const store::Backend& records);
  void put(store::Batch& batch) const;
};

/// One upload of some content. Content that is stored again after its removal gets a new object, so
/// that a deletion which arrives late cannot hit it.
struct ContentObject {
  Digest digest;
  std::uint64_t id = 0;  ///< random

  friend bool operator==(const ContentObject&, const ContentObject&) = default;

  /// Returns the start of the keys of all objects of a mesh.
  [[nodiscard]] static std::string keys_of(std::string_view mesh);
  [[nodiscard]] std::string key(std::string_view mesh) const;
  [[nodiscard]] static std::optional<ContentObject> parse(std::string_view key,
                                                          std::string_view mesh);

  [[nodiscard]] static Result<std::optional<ContentObject>> read(const store::Backend& records,
                                                                 const Digest& digest);
  [[nodiscard]] static Result<> for_each(const store::Backend& records,
                                         const std::function<void(const Digest&)>& visit);
  void put(store::Batch& batch) const;
  void erase(store::Batch& batch) const;
};

/// The promise that no record will ever name an object again. Only then may it be deleted.
struct Tombstone {
  Time at;
  ContentObject object;

  /// Calls `visit` for the tombstones, oldest first, until it returns false.
  [[nodiscard]] static Result<> for_each(const store::Backend& records,
                                         const std::function<bool(const Tombstone&)>& visit);
  void put(store::Batch& batch) const;
  void erase(store::Batch& batch) const;
};

/// A point in the history of a store. It is committed first and then shown in the bucket, so a
/// store that finds a claim it does not know is not the only one that uses the bucket.
struct BucketClaim {
  std::uint64_t term = 0;        ///< random; no two processes continue the same term
  std::uint64_t generation = 0;  ///< counts the claims of the term

  friend bool operator==(const BucketClaim&, const BucketClaim&) = default;

  static constexpr std::string_view kKeys = "claims/";

  /// Returns the key of the object that marks the bucket as the mesh's, and stays for good.
  [[nodiscard]] static std::string mark_of(std::string_view mesh);
  [[nodiscard]] std::string key(std::string_view mesh) const;
  [[nodiscard]] static std::optional<BucketClaim> parse(std::string_view key,
                                                        std::string_view mesh);

  [[nodiscard]] Result<bool> is_known(const store::Backend& records) const;
  void put(store::Batch& batch) const;
};

/// Turns the records into those of a mesh without a bucket.
[[nodiscard]] Result<> forget_bucket(store::Batch& batch, const store::Backend& records);

/// Makes all claims unknown to the records.
[[nodiscard]] Result<> forget_claims(store::Batch& batch, const store::Backend& records);

}  // namespace vcp::server
