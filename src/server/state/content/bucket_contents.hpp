// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "records/bucket.hpp"
#include "vcp/base/bucket.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/store/content.hpp"

namespace vcp::server {

/// A leader's access to the content in a bucket. It knows which object holds which content, and
/// deletes nothing: objects that are no longer used are left to the BucketKeeper. Thread-safe.
///
/// Transfers fail at once during an outage, so that no threads pile up behind a bucket that is
/// away. There is an outage until `note_check` first reports a success.
class BucketContents final : public store::ContentOrigin {
 public:
  BucketContents(Bucket& bucket, const store::Backend& records, std::string mesh, Random& random);

  [[nodiscard]] std::string name() const override { return bucket_.name(); }

  /// Uploads even content that is there already, which repairs an object that was lost or changed.
  [[nodiscard]] Result<> put(const Digest& digest, const File& file) override;
  [[nodiscard]] Result<> get(const Digest& digest, const Sink& sink) override;

  // These do not use the network.

  [[nodiscard]] Result<> remove(const Digest& digest) override;
  [[nodiscard]] Result<> for_each(const std::function<void(const Digest&)>& visit) override;

  /// Returns the object that holds the content, if there is one.
  [[nodiscard]] Result<std::optional<ContentObject>> find(const Digest& digest) const;

  /// Returns nothing if the bucket does not have the content, or during an outage.
  [[nodiscard]] Result<std::optional<std::string>> signed_url(const Digest& digest,
                                                              std::chrono::seconds lifetime) const;

  [[nodiscard]] Bucket& bucket() const { return bucket_; }
  [[nodiscard]] const store::Backend& records() const { return records_; }
  [[nodiscard]] const std::string& mesh() const { return mesh_; }

  // --- For the writer

  /// Records the content's object in the batch of commit `commit`, unless it is recorded already.
  void record(store::Batch& batch, std::uint64_t commit, const Digest& digest);

  /// Erases that record. The object stays usable until `remove` is called, because it may be
  /// pinned.
  void erase_record(store::Batch& batch, const Digest& digest);

  /// Drops from memory the objects that commits up to `commit` have recorded.
  void forget(std::uint64_t commit);

  // --- For the keeper

  /// Returns whether an object has been recorded since the last call.
  [[nodiscard]] bool take_news();

  /// Returns the objects that have become unused since the last call.
  [[nodiscard]] std::vector<ContentObject> take_unused();

  /// Adds an object that was found in the bucket to the unused ones, if it is certainly unused.
  [[nodiscard]] Result<> note_if_unused(const ContentObject& object);

  /// Begins or ends an outage, depending on the outcome of a look at the bucket.
  void note_check(const Result<>& outcome);

  /// Fails with `unavailable` during an outage.
  [[nodiscard]] Result<> works() const;

 private:
  /// An object that the records on disk may not name.
  struct Held {
    std::uint64_t id = 0;
    std::optional<std::uint64_t> recorded_by = {};  ///< a commit
  };

  [[nodiscard]] Result<std::optional<ContentObject>> look_up(const Digest& digest) const
      VCP_REQUIRES(mutex_);
  [[nodiscard]] Result<ContentObject> begin_upload(const Digest& digest);
  [[nodiscard]] Result<> end_upload(const ContentObject& object, const Result<>& sent);
  [[nodiscard]] Result<> upload(const ContentObject& object, const File& file);

  Bucket& bucket_;
  const store::Backend& records_;
  const std::string mesh_;
  Random& random_;

  mutable Mutex mutex_;
  std::unordered_map<Digest, Held> held_ VCP_GUARDED_BY(mutex_);
  std::unordered_set<std::uint64_t> uploading_ VCP_GUARDED_BY(mutex_);  // the ids of new objects
  std::vector<ContentObject> unused_ VCP_GUARDED_BY(mutex_);
  bool has_news_ VCP_GUARDED_BY(mutex_) = false;

  mutable Mutex outage_mutex_;
  std::optional<Error> outage_ VCP_GUARDED_BY(outage_mutex_);
  std::optional<Code> logged_cause_ VCP_GUARDED_BY(outage_mutex_);
  std::atomic<bool> refuses_uploads_ = false;  // as last logged
};

}  // namespace vcp::server
