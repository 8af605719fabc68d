// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>

#include "arrivals.hpp"
#include "bucket_contents.hpp"
#include "fetches.hpp"
#include "records/records.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/store/backend.hpp"
#include "vcp/store/content.hpp"

namespace vcp::server {

/// The content store with reference counts. Content is stored first, pinned until the command
/// that refers to it has been decided, and removed when nothing refers to it any more.
class Contents {
  struct Pins;

 public:
  /// Called on any thread when the last pin of some content is released. Must not block or throw.
  using Unpinned = std::function<void(const Digest&)>;

  /// `reserve_bytes` of the disk, but at most 5%, are kept for results and for freeing space.
  /// `bucket`, if given, must be the origin of `files`.
  Contents(store::ContentStore& files, const store::Backend& backend, Unpinned unpinned = {},
           std::uint64_t reserve_bytes = 0, BucketContents* bucket = nullptr);
  ~Contents();

  /// Prevents one content file from being removed while the pin exists. May outlive the Contents.
  class Pin {
   public:
    Pin(Pin&& other) noexcept = default;
    Pin& operator=(Pin&&) = delete;
    ~Pin();

    [[nodiscard]] const Digest& digest() const { return digest_; }

   private:
    friend class Contents;
    Pin(std::shared_ptr<Pins> pins, const Digest& digest);

    std::shared_ptr<Pins> pins_;
    Digest digest_;
  };

  /// Prevents all content, referenced or not, from being removed while the hold exists. May
  /// outlive the Contents.
  class Hold {
   public:
    Hold(Hold&& other) noexcept = default;
    Hold& operator=(Hold&&) = delete;
    ~Hold();

   private:
    friend class Contents;
    explicit Hold(std::shared_ptr<Pins> pins) : pins_(std::move(pins)) {}

    std::shared_ptr<Pins> pins_;
  };

  // These methods are thread-safe, but may block on disk I/O. Those that store content wait for
  // the bucket, if there is one, and belong on `Pools::for_content`.

  /// Takes a hold on all content. Fails with `conflict` while another hold exists.
  [[nodiscard]] Result<Hold> hold();

  [[nodiscard]] Result<store::ContentStore::Writer> create() { return files_.create(); }
  [[nodiscard]] Result<Pin> finish(store::ContentStore::Writer writer);
  [[nodiscard]] Result<Pin> put(std::string_view bytes);

  /// Pins existing content. Fails with `not_found` if there is none.
  [[nodiscard]] Result<Pin> pin(const Digest& digest);

  /// See ContentStore::new_path and ContentStore::adopt.
  [[nodiscard]] std::filesystem::path new_path() { return files_.new_path(); }
  [[nodiscard]] Result<Pin> adopt(const std::filesystem::path& file);

  [[nodiscard]] const store::ContentStore& files() const { return files_; }
  [[nodiscard]] Fetches& fetches() { return fetches_; }
  [[nodiscard]] Arrivals& arrivals() { return arrivals_; }

  /// Reads all of the content, and returns whether it is certainly damaged or missing. A damaged
  /// copy in the cache is replaced from the bucket instead.
  [[nodiscard]] bool is_lost(const Digest& digest) const;

  /// Returns the size that the records give, without fetching the content. Fails with `not_found`
  /// if nothing refers to it.
  [[nodiscard]] Result<std::uint64_t> size(const Digest& digest) const;

  /// Returns a URL from which anyone can download the content, without using the network. Returns
  /// nothing unless the content is in a bucket that currently works.
  [[nodiscard]] Result<std::optional<std::string>> signed_url(const Digest& digest,
                                                              std::chrono::seconds lifetime) const;

  /// Returns the scheme, host and port of those URLs, or "" without a bucket.
  [[nodiscard]] std::string bucket_origin() const;

  /// Returns whether there is a bucket that currently cannot be used.
  [[nodiscard]] bool is_bucket_away() const { return bucket_ != nullptr && !bucket_->works(); }

  /// Returns whether readers of this content are waiting for the bucket, or would need it while it
  /// is away.
  [[nodiscard]] bool is_held_up_by_bucket(const Digest& digest) const {
    return fetches_.is_awaited(digest) || (is_bucket_away() && !files_.keep_if_at_hand(digest));
  }

  /// The disk counts as full if it has less free space than this in addition to its reserve.
  static constexpr std::uint64_t kMinFreeBytes = 2 << 20;

  /// Fails with `no_space` unless the disk has `bytes` free in addition to its reserve. Call this
  /// before accepting new data, except for data that finishes existing work.
  [[nodiscard]] Result<> has_room(std::uint64_t bytes = 0) const;

  /// Lets `has_room` count this many bytes of stored content as free. The caller must then call
  /// `take_shortfall` regularly, and release as many bytes as that returns.
  void set_reclaimable(std::uint64_t bytes) { reclaimable_ = bucket_ == nullptr ? bytes : 0; }
  [[nodiscard]] std::uint64_t take_shortfall() { return shortfall_.exchange(0); }

  /// Removes the file if it is certain that nothing refers to it or pins it.
  void remove_if_unused(const Digest& digest);

  /// Calls `remove_if_unused` for every file.
  [[nodiscard]] Result<> remove_all_unused();

  // Only the writer may call the following methods.

  /// Adds a reference, in the batch of commit `commit`.
  void refer(store::Batch& batch, std::uint64_t commit, const Digest& digest, std::uint64_t size);

  struct Released {
    std::uint64_t size = 0;
    bool last = false;  ///< the file can be removed once the commit is durable
  };

  /// Removes a reference.
  [[nodiscard]] Released release(store::Batch& batch, std::uint64_t commit, const Digest& digest);

  /// Drops cached counts of commits up to `commit`, which can now be read from the store.
  void forget(std::uint64_t commit);

 private:
  struct Fresh {
    ContentRecord record;
    std::uint64_t commit;
  };

  /// Returns the disk's size and free space, if the system reports them.
  [[nodiscard]] std::optional<std::filesystem::space_info> disk() const;
  [[nodiscard]] Result<Pin> add(const Digest& digest,
                                const std::function<Result<Digest>()>& publish);
  [[nodiscard]] bool in_use(const Digest& digest) const;
  [[nodiscard]] bool is_held(const Digest& digest);
  [[nodiscard]] Result<ContentRecord> record(const Digest& digest) const VCP_REQUIRES(mutex_);
  [[nodiscard]] Result<ContentRecord> stored(const Digest& digest) const;
  void write(store::Batch& batch, std::uint64_t commit, const Digest& digest,
             const ContentRecord& record) VCP_REQUIRES(mutex_);

  store::ContentStore& files_;
  const store::Backend& backend_;
  BucketContents* const bucket_;
  const std::uint64_t reserve_bytes_;
  Fetches fetches_;
  Arrivals arrivals_;
  mutable std::atomic<bool> is_disk_full_ = false;  // as last logged
  std::atomic<std::uint64_t> reclaimable_ = 0;
  mutable std::atomic<std::uint64_t> shortfall_ = 0;

  std::shared_ptr<Pins> pins_;
  mutable Mutex mutex_;
  // Counts that may not be in the store yet.
  std::unordered_map<Digest, Fresh> fresh_ VCP_GUARDED_BY(mutex_);
  SharedMutex removal_;  // shared to add content, exclusive to remove it

  mutable Mutex disk_mutex_;
  mutable std::filesystem::space_info disk_ VCP_GUARDED_BY(disk_mutex_) = {};  // cached by `disk`
  mutable std::chrono::steady_clock::time_point disk_seen_ VCP_GUARDED_BY(disk_mutex_);
};

}  // namespace vcp::server
