// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>

#include "state/content/bucket_contents.hpp"
#include "vcp/base/time.hpp"
#include "vcp/client/s3.hpp"

namespace vcp::daemon {

/// The bucket of a mesh, as this process uses it for one term or one move.
class MeshBucket {
 public:
  /// Does not connect yet. MeshGuard::claim must have accepted `records`, which must outlive the
  /// result.
  [[nodiscard]] static Result<std::unique_ptr<MeshBucket>> open(
      const std::string& url, store::Backend& records, const std::string& mesh,
      const client::s3::Options& options = {});

  /// Opens and enters the bucket. Fails if it is the wrong one or refuses the keys. If a bucket
  /// that the mesh has used before is only away, the term begins without it.
  [[nodiscard]] static Result<std::unique_ptr<MeshBucket>> begin_term(const std::string& url,
                                                                      store::Backend& records,
                                                                      const std::string& mesh);

  /// Checks the setting and the keys, without connecting.
  [[nodiscard]] static Result<> check(const std::string& url);

  [[nodiscard]] server::BucketContents& contents() { return contents_; }

  /// Returns the state of the bucket in the format of Prometheus.
  [[nodiscard]] std::string metrics() const;

  /// Ends all transfers.
  void close() { bucket_->close(); }

  // These commit, so no coordinator may be running on the records.

  /// Checks that the store may write to the bucket. On its first use, marks the bucket as the
  /// mesh's, and records it with `is_moving`.
  [[nodiscard]] Result<> enter(bool is_moving);

  /// Leaves a claim that no earlier copy of the store knows. The store must have entered.
  [[nodiscard]] Result<> claim();

  /// Makes a last claim after `close`, if that takes little time.
  void leave();

 private:
  MeshBucket(std::unique_ptr<Bucket> bucket, store::Backend& records, const std::string& mesh)
      : bucket_(std::move(bucket)),
        records_(records),
        contents_(*bucket_, records, mesh, random_) {}

  const std::unique_ptr<Bucket> bucket_;
  store::Backend& records_;
  SystemRandom random_;
  server::BucketContents contents_;
};

}  // namespace vcp::daemon
