// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "state/content/bucket_contents.hpp"

namespace vcp::server {

/// The users of a bucket's prefix, as its marks and claims show them. No object is ever replaced by
/// another store, so this needs no conditional requests.
struct Claims {
  bool has_mark = false;
  std::string other_mesh = {};           ///< one that has marked the prefix too
  std::vector<BucketClaim> own = {};     ///< those that the records know
  std::vector<BucketClaim> rivals = {};  ///< those of copies of the store that went another way

  [[nodiscard]] static Result<Claims> read(const BucketContents& contents);

  /// Fails with `conflict` unless the bucket has the mesh's mark, and thus its content.
  [[nodiscard]] Result<> check_mark(const BucketContents& contents) const;

  /// Fails with `conflict` unless a store with this record may begin to write to the bucket.
  [[nodiscard]] Result<> admit(const BucketContents& contents, const BucketRecord& record) const;

  /// Shows `claim`, which must be durable, in the bucket, and withdraws the older ones.
  [[nodiscard]] Result<> replace_with(const BucketContents& contents,
                                      const BucketClaim& claim) const;

  /// Tells the operator how to end the rivalry.
  [[nodiscard]] std::string advice(const BucketContents& contents) const;
};

/// Marks the bucket as the mesh's.
[[nodiscard]] Result<> put_mark(const BucketContents& contents);

}  // namespace vcp::server
