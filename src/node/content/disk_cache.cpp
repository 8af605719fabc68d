// SPDX-License-Identifier: Apache-2.0
#include "disk_cache.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <ranges>
#include <system_error>
#include <vector>

#include "vcp/base/random.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/immutable_file.hpp"

namespace vcp::node {

namespace fs = std::filesystem;

namespace {

/// Reports every file error as `io`, except a full disk. A missing cache directory must not look
/// like content that the coordinator lacks. Nor must `ulimit -f` look like a lack of space, which
/// may pass: the node would hand the lease back forever.
template <class T>
Result<T> with_cache_error(Result<T> result) {
  if (result) return result;
  Error& error = result.error();
  const bool is_over_limit = error.message.ends_with(std::generic_category().message(EFBIG));
  if (error.code != Code::no_space || is_over_limit) error.code = Code::io;
  return result;
}

std::unexpected<Error> larger_than_cache(std::uint64_t max_bytes) {
  return fail(Code::too_large, "it is larger than this node's cache of " +
                                   std::to_string(max_bytes >> 20) +
                                   " MB, which grows with its --disk-mb");
}

}  // namespace

Result<std::unique_ptr<DiskCache>> DiskCache::open(fs::path directory, std::uint64_t max_bytes) {
  std::error_code ec;
  fs::create_directories(directory, ec);
  if (!ec) fs::permissions(directory, fs::perms::owner_all, ec);
  if (ec) return fail(Code::io, directory.string() + ": " + ec.message());
  return std::unique_ptr<DiskCache>(new DiskCache(std::move(directory), max_bytes));
}

DiskCache::DiskCache(fs::path directory, std::uint64_t max_bytes)
    : files_(std::move(directory), {.temporary_suffix = ".part"}), max_bytes_(max_bytes) {
  (void)files_.remove_temporary_files();
  const std::vector<DigestDirectory::Entry> kept = files_.evict(max_bytes_);
  for (const auto& [id, size] : kept | std::views::reverse) insert({id, size, nullptr});
}

std::shared_ptr<const MappedFile> DiskCache::find(const Digest& id) {
  const MutexLock lock(mutex_);
  const auto found = index_.find(id);
  if (found == index_.end()) return nullptr;
  const auto entry = found->second;
  if (!entry->mapped) {
    auto file = MappedFile::open(files_.path(id), O_NOFOLLOW);
    if (!file) {
      forget(entry);  // the file may be intact, so leave it until a download replaces it
      return nullptr;
    }
    if (sha256(file->bytes()) != id) {
      drop(entry);
      return nullptr;
    }
    entry->mapped = wasm::immutable_file(*std::move(file));
  }
  entries_.splice(entries_.begin(), entries_, entry);
  return entry->mapped;
}

bool DiskCache::contains(const Digest& id) {
  const MutexLock lock(mutex_);
  return index_.contains(id);
}

bool DiskCache::has_room(std::uint64_t bytes) {
  const MutexLock lock(mutex_);
  return bytes_ + *lent_ + bytes <= max_bytes_;
}

Result<DiskCache::Incoming> DiskCache::begin() const {
  SystemRandom random;
  VCP_TRY_ASSIGN(TemporaryFile file,
                 with_cache_error(TemporaryFile::create(files_.temporary_path(random))));
  return Incoming(std::move(file), max_bytes_);
}

Result<> DiskCache::Incoming::append(std::string_view bytes) {
  if (file_.size() + bytes.size() <= max_bytes_) return with_cache_error(file_.append(bytes));
  return larger_than_cache(max_bytes_);
}

Result<fs::path> DiskCache::Incoming::finish(const Digest& id) {
  if (file_.finish() == id) return file_.path();
  return fail(Code::corrupt, "the download of " + id.to_string() + " has the wrong hash");
}

Result<> DiskCache::admit(const Digest& id, Incoming& incoming) {
  VCP_TRY(incoming.finish(id));
  const TemporaryFile& file = incoming.file_;
  VCP_TRY_ASSIGN(MappedFile mapped, with_cache_error(MappedFile::open(file.path(), O_NOFOLLOW)));
  const MutexLock lock(mutex_);
  if (index_.contains(id)) return {};
  evict_for(file.size());
  VCP_TRY(with_cache_error(files_.publish(file.path(), id)));
  insert({id, file.size(), wasm::immutable_file(std::move(mapped))});
  return {};
}

Result<> DiskCache::resize(Room& room, std::uint64_t bytes) {
  if (bytes > max_bytes_) return larger_than_cache(max_bytes_);
  const MutexLock lock(mutex_);
  if (*lent_ - room.bytes_ + bytes > max_bytes_) {
    return fail(Code::no_space, "the states of other tasks fill this node's cache");
  }
  *lent_ += bytes - std::exchange(room.bytes_, bytes);
  evict_for(0);
  return {};
}

void DiskCache::evict_for(std::uint64_t bytes) {
  while (!entries_.empty() && bytes_ + *lent_ + bytes > max_bytes_) drop(std::prev(entries_.end()));
}

void DiskCache::insert(Entry entry) {
  bytes_ += entry.size;
  entries_.push_front(std::move(entry));
  index_[entries_.front().id] = entries_.begin();
}

void DiskCache::drop(Entries::iterator entry) {
  ::unlink(files_.path(entry->id).c_str());  // works even if the process is out of descriptors
  forget(entry);
}

void DiskCache::forget(Entries::iterator entry) {
  bytes_ -= entry->size;
  index_.erase(entry->id);
  entries_.erase(entry);
}

}  // namespace vcp::node
