// SPDX-License-Identifier: Apache-2.0
#include "contents.hpp"

#include <algorithm>
#include <vector>

#include "vcp/base/check.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/file_hash.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using store::Table;

namespace {

/// The reference count given to content whose record is unreadable, so that it is never removed.
constexpr std::uint64_t kUncountable = std::uint64_t{1} << 62;

}  // namespace

// --- Pins

struct Contents::Pins {
  Mutex mutex;
  std::unordered_map<Digest, std::size_t> counts VCP_GUARDED_BY(mutex);
  bool held VCP_GUARDED_BY(mutex) = false;
  std::vector<Digest> unused VCP_GUARDED_BY(mutex);  // content whose removal the hold deferred
  Unpinned unpinned VCP_GUARDED_BY(mutex);           // empty once the Contents is destroyed
};

Contents::Pin::Pin(std::shared_ptr<Pins> pins, const Digest& digest)
    : pins_(std::move(pins)), digest_(digest) {
  const MutexLock lock(pins_->mutex);
  ++pins_->counts[digest_];
}

Contents::Pin::~Pin() {
  if (!pins_) return;
  const MutexLock lock(pins_->mutex);
  const auto pin = pins_->counts.find(digest_);
  VCP_CHECK(pin != pins_->counts.end());
  if (--pin->second > 0) return;
  pins_->counts.erase(pin);
  if (pins_->unpinned) pins_->unpinned(digest_);
}

Contents::Hold::~Hold() {
  if (!pins_) return;
  const MutexLock lock(pins_->mutex);
  pins_->held = false;
  for (const Digest& digest : std::exchange(pins_->unused, {})) {
    if (pins_->unpinned) pins_->unpinned(digest);
  }
}

Contents::Contents(store::ContentStore& files, const store::Backend& backend, Unpinned unpinned,
                   std::uint64_t reserve_bytes, BucketContents* bucket)
    : files_(files),
      backend_(backend),
      bucket_(bucket),
      reserve_bytes_(reserve_bytes),
      pins_(std::make_shared<Pins>()) {
  pins_->unpinned = std::move(unpinned);
}

Contents::~Contents() {
  const MutexLock lock(pins_->mutex);
  pins_->unpinned = nullptr;
}

// --- Files

Result<Contents::Pin> Contents::add(const Digest& digest,
                                    const std::function<Result<Digest>()>& publish) {
  SharedLock no_removal(removal_);
  if (bucket_ == nullptr) {
    VCP_TRY(publish());
    return Pin(pins_, digest);
  }
  // The pin takes the place of the lock, so that a slow bucket holds up no removal.
  Pin pinned(pins_, digest);
  no_removal.unlock();
  VCP_TRY(publish());
  return pinned;
}

Result<Contents::Pin> Contents::finish(store::ContentStore::Writer writer) {
  return add(writer.digest(), [&writer] { return writer.finish(); });
}

Result<Contents::Pin> Contents::put(std::string_view bytes) {
  VCP_TRY_ASSIGN(auto writer, files_.create());
  VCP_TRY(writer.append(bytes));
  return finish(std::move(writer));
}

Result<Contents::Pin> Contents::pin(const Digest& digest) {
  const SharedLock no_removal(removal_);
  if (bucket_ == nullptr) {
    VCP_TRY(files_.size(digest));
  } else {
    VCP_TRY_ASSIGN(const auto object, bucket_->find(digest));
    if (!object) return fail(Code::not_found, "there is no content " + digest.to_string());
  }
  return Pin(pins_, digest);
}

Result<Contents::Pin> Contents::adopt(const std::filesystem::path& file) {
  VCP_TRY_ASSIGN(const Digest digest, hash_file(file));
  return add(digest, [&] { return files_.adopt(file, digest); });
}

bool Contents::is_lost(const Digest& digest) const {
  const auto hash = [&]() -> Result<Digest> {
    VCP_TRY_ASSIGN(const auto kept, files_.keep(digest));
    return hash_file(files_.path(digest));
  };
  Result<Digest> found = hash();
  if (found && *found != digest && files_.discard_copy(digest)) found = hash();
  const bool lost =
      found ? *found != digest
            : found.error().code == Code::corrupt || found.error().code == Code::not_found;
  if (lost) spdlog::warn("content {} is damaged or missing", digest.to_string());
  return lost;
}

Result<std::uint64_t> Contents::size(const Digest& digest) const {
  const MutexLock lock(mutex_);
  VCP_TRY_ASSIGN(const ContentRecord counted, record(digest));
  if (counted.references == 0)
    return fail(Code::not_found, "there is no content " + digest.to_string());
  return counted.size;
}

Result<std::optional<std::string>> Contents::signed_url(const Digest& digest,
                                                        std::chrono::seconds lifetime) const {
  if (bucket_ == nullptr) return std::nullopt;
  return bucket_->signed_url(digest, lifetime);
}

std::string Contents::bucket_origin() const {
  return bucket_ != nullptr ? bucket_->bucket().origin() : "";
}

Result<Contents::Hold> Contents::hold() {
  const MutexLock no_removal(removal_);  // waits for any removal in progress
  const MutexLock lock(pins_->mutex);
  if (std::exchange(pins_->held, true)) {
    return fail(Code::conflict, "a backup is already in progress; only one at a time is allowed");
  }
  return Hold(pins_);
}

void Contents::remove_if_unused(const Digest& digest) {
  if (in_use(digest)) return;  // the common case; avoids blocking uploads
  const MutexLock no_arrival(removal_);
  if (in_use(digest) || is_held(digest)) return;
  if (const auto removed = files_.remove(digest); !removed) {
    spdlog::warn("cannot remove content {}: {}", digest.to_string(), removed.error().message);
  }
}

/// Returns whether a hold prevents removal. If so, the content is rechecked when the hold ends.
bool Contents::is_held(const Digest& digest) {
  const MutexLock lock(pins_->mutex);
  if (pins_->held) pins_->unused.push_back(digest);
  return pins_->held;
}

/// Returns whether the content is pinned or may be referenced, by a pending commit or on disk.
bool Contents::in_use(const Digest& digest) const {
  {
    // Check pins first: a reference is always counted before its pin is released.
    const MutexLock lock(pins_->mutex);
    if (pins_->counts.contains(digest)) return true;
  }
  const MutexLock lock(mutex_);
  // Until a change is durable, a crash may revert to an earlier state that refers to this content.
  if (fresh_.contains(digest)) return true;
  const Result<ContentRecord> counted = stored(digest);
  return !counted || counted->references > 0;
}

Result<> Contents::remove_all_unused() {
  std::vector<Digest> all;
  const Result<> listed = files_.for_each([&all](const Digest& digest) { all.push_back(digest); });
  for (const Digest& digest : all) remove_if_unused(digest);
  return listed;
}

Result<> Contents::has_room(std::uint64_t bytes) const {
  const auto space = disk();
  if (!space) return {};
  const std::uint64_t reserve = std::min<std::uint64_t>(reserve_bytes_, space->capacity / 20);
  const std::uint64_t room = space->available - std::min<std::uint64_t>(space->available, reserve);
  if (room >= kMinFreeBytes && is_disk_full_ && is_disk_full_.exchange(false)) {
    spdlog::info("disk space is available again: {} bytes are free", space->available);
  }
  if (space->available >= reserve && room >= bytes) return {};
  const std::uint64_t attainable = space->available + reclaimable_;
  if (attainable >= reserve && attainable - reserve >= bytes) {
    shortfall_ = std::max<std::uint64_t>(shortfall_, reserve + bytes - space->available);
    return {};
  }
  std::string message = "the disk is full: " + std::to_string(space->available) +
                        " bytes are free, and " + std::to_string(reserve) +
                        " are reserved for results and for freeing space";
  // One request that is too large for the disk does not make it full.
  if (room < kMinFreeBytes && !is_disk_full_.exchange(true)) {
    spdlog::warn("{}; submissions and uploads are refused until there is room", message);
  }
  return fail(Code::no_space, std::move(message));
}

std::optional<std::filesystem::space_info> Contents::disk() const {
  // Querying the system takes longer than a submission, so the result is cached as long as there
  // is more free space than could be filled before the next query.
  constexpr std::uintmax_t kPlenty = std::uintmax_t{8} << 30;
  constexpr std::chrono::milliseconds kGoodFor{100};
  const auto now = std::chrono::steady_clock::now();
  const MutexLock lock(disk_mutex_);
  if (disk_.available >= kPlenty && now < disk_seen_ + kGoodFor) return disk_;
  std::error_code unknown;
  disk_ = std::filesystem::space(files_.directory(), unknown);
  disk_seen_ = now;
  if (unknown) {
    disk_ = {};
    return std::nullopt;
  }
  return disk_;
}

// --- References

void Contents::refer(store::Batch& batch, std::uint64_t commit, const Digest& digest,
                     std::uint64_t size) {
  const MutexLock lock(mutex_);
  ContentRecord counted = record(digest).value_or(ContentRecord{.references = kUncountable});
  counted.size = size;
  ++counted.references;
  write(batch, commit, digest, counted);
}

Contents::Released Contents::release(store::Batch& batch, std::uint64_t commit,
                                     const Digest& digest) {
  const MutexLock lock(mutex_);
  Result<ContentRecord> counted = record(digest);
  if (!counted) return {};
  if (counted->references > 0) --counted->references;
  write(batch, commit, digest, *counted);
  return {.size = counted->size, .last = counted->references == 0};
}

void Contents::forget(std::uint64_t commit) {
  const MutexLock lock(mutex_);
  std::erase_if(fresh_, [commit](const auto& entry) { return entry.second.commit <= commit; });
}

/// Returns the latest record for the content, durable or not.
Result<ContentRecord> Contents::record(const Digest& digest) const {
  if (const auto found = fresh_.find(digest); found != fresh_.end()) return found->second.record;
  return stored(digest);
}

Result<ContentRecord> Contents::stored(const Digest& digest) const {
  const auto bytes = backend_.get(Table::content, digest.view());
  if (bytes && !*bytes) return ContentRecord{};
  Result<ContentRecord> counted = bytes ? decode_content(**bytes) : std::unexpected(bytes.error());
  if (!counted) {
    spdlog::error("content {} will never be removed, because its references cannot be counted: {}",
                  digest.to_string(), counted.error().message);
  }
  return counted;
}

void Contents::write(store::Batch& batch, std::uint64_t commit, const Digest& digest,
                     const ContentRecord& counted) {
  fresh_.insert_or_assign(digest, Fresh{counted, commit});
  if (counted.references > 0) {
    batch.put(Table::content, std::string(digest.view()), encode(counted));
    if (bucket_ != nullptr) bucket_->record(batch, commit, digest);
  } else {
    batch.erase(Table::content, std::string(digest.view()));
    if (bucket_ != nullptr) bucket_->erase_record(batch, digest);
  }
}

}  // namespace vcp::server
