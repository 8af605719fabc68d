// SPDX-License-Identifier: Apache-2.0
#include "backup.hpp"

#include <fcntl.h>
#include <sys/resource.h>

#include <algorithm>
#include <utility>

#include "records/bucket.hpp"
#include "restored.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/tar.hpp"
#include "vcp/base/text/plural.hpp"
#include "vcp/base/try.hpp"
#include "vcp/store/committer.hpp"
#include "vcp/store/rocksdb.hpp"

namespace vcp::server {

namespace fs = std::filesystem;
using store::Table;

namespace {

constexpr std::size_t kPartBytes = 1 << 20;
constexpr int kNiceness = 10;

// The directory names that vcpd uses in its data directory.
constexpr std::string_view kStore = "store/";
constexpr std::string_view kContent = "content/";

/// The commit marker next to the store's files. A store without it cannot be opened.
constexpr std::string_view kMark = "acknowledged";

}  // namespace

// --- Backup

Backup::Backup(Contents::Hold hold, const store::ContentStore& files, fs::path directory, Time now)
    : hold_(std::move(hold)), files_(files), directory_(std::move(directory)), now_(now) {}

Backup::~Backup() {
  if (const Result<> removed = remove_path(directory_); !removed) {
    spdlog::warn(
        "cannot remove the backup's temporary copy; it will be removed at the next start: {}",
        removed.error().message);
  }
}

Result<> Backup::list_store() {
  std::error_code error;
  for (fs::recursive_directory_iterator at(directory_, error), end; !error && at != end;
       at.increment(error)) {
    if (!at->is_regular_file(error) || at->path().filename() == kMark) continue;
    const std::string name = at->path().lexically_relative(directory_).string();
    store_.push_back({.name = std::string(kStore) + name, .path = at->path()});
  }
  if (error) return fail(Code::io, "cannot list " + directory_.string() + ": " + error.message());
  return {};
}

/// Returns an entry by position: the store's files, the content, and then the marker. The marker
/// comes last so that a partly unpacked archive cannot be opened as a store.
Backup::Entry Backup::entry(std::size_t number) const {
  if (number < store_.size()) return store_[number];
  number -= store_.size();
  if (number == contents_.size()) {
    return {.name = std::string(kStore).append(kMark), .path = directory_ / kMark};
  }
  const Digest& content = contents_[number];
  const fs::path path = files_.path(content);
  const std::string name = path.lexically_relative(files_.directory()).string();
  return {.name = std::string(kContent) + name, .path = path, .content = content};
}

Result<std::string> Backup::read() {
  std::string part;
  while (part.size() < kPartBytes && !sealed_) {
    VCP_TRY(source_ ? append_data(part) : begin(part));
  }
  if (!sealed_) hash_.update(part);
  return part;
}

/// Appends the header of the next file, or the seal if there are no more files.
Result<> Backup::begin(std::string& part) {
  if (next_ > store_.size() + contents_.size()) {
    hash_.update(part);
    const std::string remark = damaged_ == 0 ? ""
                                             : counted(damaged_, "file is", "files are") +
                                                   " damaged, missing or archived, and left out of "
                                                   "this backup; the server's log says which";
    part += tar::seal(hash_.finish(), remark, now_);
    sealed_ = true;
    return {};
  }
  Entry next = entry(next_++);
  Result<File> file = File::open(next.path, O_RDONLY);
  if (!file && next.content) {
    // Only the content store can distinguish a lost file from a temporarily unavailable one.
    const Result<store::ContentStore::Kept> found = files_.keep(*next.content);
    if (!found && found.error().code != Code::not_found && found.error().code != Code::corrupt) {
      return std::unexpected(found.error());
    }
    if (!found) spdlog::error("{}", found.error().message);
    if (found) file = File::open(next.path, O_RDONLY);
    if (found && !file) return std::unexpected(file.error());
  }
  if (!file && next.content) {
    note_damage(*next.content);
    part += tar::header(next.name, 0, now_);
    return {};
  }
  VCP_TRY(file);
  VCP_TRY_ASSIGN(const std::uint64_t size, file->size());
  part += tar::header(next.name, size, now_);
  source_.emplace(Source{.entry = std::move(next), .file = std::move(*file), .size = size});
  return {};
}

/// Appends the next piece of the current file, followed by padding if the file ends.
Result<> Backup::append_data(std::string& part) {
  Source& from = *source_;
  const auto length = static_cast<std::size_t>(
      std::min<std::uint64_t>(from.size - from.offset, kPartBytes - part.size()));
  std::string piece(length, '\0');
  const Result<> read = from.file.read_at(from.offset, piece);
  // One damaged content file should not prevent a backup of the others.
  if (!read && !from.entry.content) return read;
  part += piece;
  from.offset += length;
  if (from.entry.content) from.hash.update(piece);
  if (from.offset < from.size) return {};
  part.append(tar::padding(from.size), '\0');
  if (from.entry.content && from.hash.finish() != *from.entry.content) {
    // The bucket or the database has a good copy, so another attempt can do better.
    if (files_.discard_copy(*from.entry.content)) {
      return fail(Code::unavailable, "a cached file was damaged; make the backup again");
    }
    note_damage(*from.entry.content);
  }
  source_.reset();
  return {};
}

void Backup::note_damage(const Digest& content) {
  ++damaged_;
  spdlog::error("content {} is damaged or unreadable, so the backup lacks it", content.to_string());
}

// --- Backups

Result<Backups> Backups::open(const Core& core, ReceiptLog::Options receipts, fs::path directory) {
  VCP_TRY(remove_path(directory));
  return Backups(core, std::move(receipts), std::move(directory));
}

Async<Result<std::unique_ptr<Backup>>> Backups::make() {
  VCP_CO_TRY_ASSIGN(auto backup, co_await core_.pools.backup.run([&] { return copy(); }));
  // The copy may include a commit that is still being synced. It must not be ahead of the original.
  VCP_CO_TRY(co_await core_.coordinator.durable(backup->last_commit_));
  co_return std::move(backup);
}

Async<Result<std::string>> Backups::read(Backup& backup) {
  VCP_CO_TRY(core_.contents.has_room());
  co_return co_await core_.pools.backup.run([&] { return backup.read(); });
}

Result<std::unique_ptr<Backup>> Backups::copy() {
  // Permanently lower the priority of this thread only, so that all other work comes first.
  (void)::setpriority(PRIO_PROCESS, 0, kNiceness);
  // Take the hold before copying, so that the content the copy refers to cannot be removed.
  VCP_TRY_ASSIGN(auto hold, core_.contents.hold());
  std::unique_ptr<Backup> backup(
      new Backup(std::move(hold), core_.contents.files(), directory_, core_.clock.now()));
  const auto may_write = [this](std::uint64_t bytes) { return core_.contents.has_room(bytes); };
  Result<> done = core_.views.store.copy_to(directory_, may_write);
  if (done) done = finish(*backup);
  if (done) done = backup->list_store();
  VCP_TRY(done);
  return backup;
}

/// Opens the copy as a restart would, verifies it, and prepares it for being restored.
Result<> Backups::finish(Backup& backup) {
  VCP_TRY_ASSIGN(const auto copy, store::open_rocksdb(directory_));
  VCP_TRY(read_all(*copy, backup.contents_));
  VCP_TRY_ASSIGN(const std::uint64_t last, store::last_commit(*copy));
  backup.last_commit_ = last;

  ReceiptLog log(*copy, core_.random, receipts_);
  VCP_TRY(log.load());
  store::Batch batch;
  log.end(batch);
  mark_as_copy(batch, backup.now_);
  // The archive has all content, and a server that is restored from it has no right to the bucket.
  VCP_TRY(forget_bucket(batch, *copy));
  VCP_TRY(forget_claims(batch, *copy));
  return copy->commit(batch);
}

/// Reads every record, which verifies the checksum of each block, and collects the content digests.
Result<> Backups::read_all(const store::Backend& copy, std::vector<Digest>& contents) const {
  for (std::size_t i = 0; i < store::kTables; ++i) {
    const auto table = static_cast<Table>(i);
    const auto visit = [&](std::string_view key, std::string_view) {
      Digest digest;
      if (table == Table::content && key.size() == digest.bytes.size()) {
        std::ranges::copy(key, digest.bytes.begin());
        contents.push_back(digest);
      }
      return !core_.pools.stopping.stop_requested();
    };
    VCP_TRY(copy.scan(table, "", "", store::Order::ascending, visit));
    if (core_.pools.stopping.stop_requested())
      return fail(Code::unavailable, "the server is shutting down");
  }
  return {};
}

}  // namespace vcp::server
