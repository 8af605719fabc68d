// SPDX-License-Identifier: Apache-2.0
#include "move_content.hpp"

#include <fcntl.h>

#include <atomic>
#include <functional>
#include <mutex>
#include <vector>

#include "content/bucket/claims.hpp"
#include "daemon/identity/mismatches.hpp"
#include "mesh_bucket.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/file_hash.hpp"
#include "vcp/base/system/threads.hpp"
#include "vcp/base/text/plural.hpp"
#include "vcp/base/try.hpp"

namespace vcp::daemon {
namespace {

using server::BucketRecord;
using server::ContentObject;
using store::ContentStore;

/// A move of many small files is limited by round trips.
constexpr unsigned kMovingThreads = 8;
constexpr std::size_t kFilesPerProgressLine = 1'000;

/// Calls `move` for all content that the records refer to, until a call fails.
Result<> move_each(const store::Backend& records,
                   const std::function<Result<>(const Digest&)>& move) {
  VCP_TRY_ASSIGN(const std::vector<Digest> all, contents_of(records));
  std::mutex mutex;
  Result<> outcome;
  in_parallel(kMovingThreads, all.size(), [&](unsigned /*worker*/, std::size_t number) {
    if (const std::lock_guard lock(mutex); !outcome) return;
    if (number % kFilesPerProgressLine == 0) {
      spdlog::info("moving content: {} of {} files", number, all.size());
    }
    Result<> moved = move(all[number]);
    const std::lock_guard lock(mutex);
    if (outcome) outcome = std::move(moved);
  });
  return outcome;
}

/// Opens a local file that has the right digest. Returns nothing if the content is missing or
/// damaged.
Result<std::optional<File>> open_intact(const ContentStore& files, const Digest& digest) {
  ContentStore::Kept kept;
  const auto hash = [&]() -> Result<Digest> {
    VCP_TRY_ASSIGN(kept, files.keep(digest));
    return hash_file(files.path(digest));
  };
  Result<Digest> found = hash();
  if (found && *found != digest && files.discard_copy(digest)) found = hash();
  if (found && *found == digest) {
    VCP_TRY_ASSIGN(File file, File::open(files.path(digest), O_RDONLY));
    return file;
  }
  if (!found && found.error().code != Code::not_found && found.error().code != Code::corrupt) {
    return std::unexpected(found.error());
  }
  spdlog::error("content {} cannot be moved: {}", digest.to_string(),
                found ? "it is damaged" : found.error().message);
  return std::nullopt;
}

Result<> upload_and_compare(server::BucketContents& bucket, const Digest& digest,
                            const File& file) {
  VCP_TRY(bucket.put(digest, file));
  Sha256 hash;
  VCP_TRY(bucket.get(digest, [&hash](std::string_view part) {
    hash.update(part);
    return Result<>();
  }));
  if (hash.finish() == digest) return {};
  return fail(Code::corrupt, bucket.name() + " returns other bytes for " + digest.to_string() +
                                 " than it was sent");
}

class ContentMover {
 public:
  /// `database` is null if the records are in the data directory.
  ContentMover(const DataDirectory& directory, store::Backend& records,
               store::ContentOrigin* database, MeshBucket& bucket, const ContentMove& move)
      : directory_(directory),
        records_(records),
        database_(database),
        bucket_(bucket),
        cache_bytes_(database != nullptr ? move.cache_bytes : UINT64_MAX),
        accepts_loss_(move.accept_data_loss) {}

  [[nodiscard]] Result<> move_in() {
    VCP_TRY(bucket_.enter(true));
    VCP_TRY(bucket_.claim());
    VCP_TRY_ASSIGN(BucketRecord record, BucketRecord::read(records_));
    if (record.is_moving) {
      VCP_TRY_ASSIGN(const ContentStore files, open_files(database_));
      VCP_TRY(move_each(records_, [&](const Digest& digest) { return send(files, digest); }));
      VCP_TRY(check_losses("the move is not finished. Cancel it with --move-out, or restore them"));
      record.is_moving = false;
      store::Batch batch;
      record.put(batch);
      VCP_TRY(records_.commit(batch));
      VCP_TRY(bucket_.claim());
    }
    return database_ != nullptr ? empty_database() : Result<>();
  }

  /// Only reads from the bucket, so a copy of the store may do this while the original runs.
  [[nodiscard]] Result<> move_out() {
    VCP_TRY_ASSIGN(const BucketRecord record, BucketRecord::read(records_));
    if (record.has_all_content()) {
      server::BucketContents& contents = bucket_.contents();
      VCP_TRY_ASSIGN(const server::Claims claims, server::Claims::read(contents));
      VCP_TRY(claims.check_mark(contents));
      contents.note_check({});
      VCP_TRY_ASSIGN(const ContentStore files, open_files(&contents));
      VCP_TRY(move_each(records_, [&](const Digest& digest) { return fetch(files, digest); }));
      VCP_TRY(check_losses("the mesh still uses the bucket. Restore their objects there"));
    }
    store::Batch batch;
    VCP_TRY(server::forget_bucket(batch, records_));
    return records_.commit(batch);
  }

 private:
  /// Once a move is finished, nothing looks in the old place for content that turns up again.
  [[nodiscard]] Result<> check_losses(const std::string& remedy) const {
    if (lost_ == 0 || accepts_loss_) return {};
    return fail(Code::corrupt,
                counted(lost_.load(), "file is", "files are") +
                    " missing, damaged or archived, so " + remedy +
                    " and repeat this command. To move without them, add --accept-data-loss");
  }

  [[nodiscard]] Result<ContentStore> open_files(store::ContentOrigin* origin) {
    const auto limit = origin != nullptr ? std::optional(cache_bytes_) : std::nullopt;
    return ContentStore::open(directory_.content(), random_, origin, limit);
  }

  [[nodiscard]] Result<> send(const ContentStore& files, const Digest& digest) {
    server::BucketContents& contents = bucket_.contents();
    VCP_TRY_ASSIGN(const auto sent_before, contents.find(digest));
    if (sent_before) return {};
    VCP_TRY_ASSIGN(const auto file, open_intact(files, digest));
    store::Batch batch;
    if (file) {
      VCP_TRY(upload_and_compare(contents, digest, *file));
      contents.record(batch, 0, digest);
    } else {
      ++lost_;
      if (!accepts_loss_) return {};
      ContentObject{.digest = digest, .id = random_.next()}.put(batch);  // for a later repair
    }
    const std::lock_guard one_commit_at_a_time(mutex_);
    contents.forget(0);
    return records_.commit(batch);
  }

  [[nodiscard]] Result<> fetch(const ContentStore& files, const Digest& digest) {
    VCP_TRY_ASSIGN(const auto file, open_intact(files, digest));
    if (!file) ++lost_;
    return file && database_ != nullptr ? database_->put(digest, *file) : Result<>();
  }

  [[nodiscard]] Result<> empty_database() {
    std::vector<Digest> all;
    VCP_TRY(database_->for_each([&all](const Digest& digest) { all.push_back(digest); }));
    for (const Digest& digest : all) VCP_TRY(database_->remove(digest));
    return {};
  }

  const DataDirectory& directory_;
  store::Backend& records_;
  store::ContentOrigin* const database_;
  MeshBucket& bucket_;
  const std::uint64_t cache_bytes_;
  const bool accepts_loss_;
  std::atomic<std::size_t> lost_ = 0;
  SystemRandom random_;
  std::mutex mutex_;
};

Result<> claim_and_move(MeshGuard& guard, const ContentMove& move, store::Backend& records,
                        store::SharedStore::Leadership* lead) {
  VCP_TRY(guard.claim(records, lead));
  const DataDirectory& directory = guard.directory();
  VCP_TRY_ASSIGN(const BucketRecord record, BucketRecord::read(records));
  VCP_TRY(check_bucket_url(directory, record, move.bucket));
  VCP_TRY_ASSIGN(const auto bucket, MeshBucket::open(move.bucket, records, directory.mesh()));
  ContentMover mover(directory, records, lead != nullptr ? &lead->contents() : nullptr, *bucket,
                     move);
  return move.is_inward ? mover.move_in() : mover.move_out();
}

}  // namespace

Result<> move_content(MeshGuard& guard, const ContentMove& move) {
  if (move.database.empty()) {
    const DataDirectory& directory = guard.directory();
    if (!directory.has_store && !directory.belongs_to_a_mesh()) {
      return fail(Code::not_found, "there is no mesh in " + directory.path.string());
    }
    VCP_TRY_ASSIGN(const auto records, guard.open_local());
    return claim_and_move(guard, move, *records, nullptr);
  }
  VCP_TRY_ASSIGN(const auto summary, store::SharedStore::inspect(move.database));
  if (summary.is_empty) return fail(Code::not_found, "there is no mesh in the database");
  VCP_TRY_ASSIGN(const auto shared, guard.open_shared(move.database));
  spdlog::info("waiting until no coordinator is leading; if this takes long, stop all of them");
  VCP_TRY_ASSIGN(const auto lead, shared->stand_by("nowhere: the content is being moved", {}));
  return claim_and_move(guard, move, lead->records(), lead.get());
}

}  // namespace vcp::daemon
