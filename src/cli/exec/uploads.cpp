// SPDX-License-Identifier: Apache-2.0
#include "uploads.hpp"

#include <fcntl.h>

#include <algorithm>
#include <thread>

#include "api/modules.hpp"
#include "base/files/cache_directory.hpp"
#include "base/files/files.hpp"
#include "tasks/task_files.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/system/file_hash.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli::exec {
namespace {

/// A file's place in the cache of hashes. It is locked, so that only one of the calls that begin
/// together hashes and uploads a shared input. Files may share a place, which bounds the cache.
class HashSlot {
 public:
  explicit HashSlot(const FileStamp& stamp) : stamp_(stamp), file_(open_locked(stamp)) {}

  [[nodiscard]] Result<Digest> hash(const std::string& path) {
    const std::string key = stamp_.text();
    const std::size_t size = key.size() + Digest().text().size();
    const std::string known = file_ ? file_->read_at(0, size).value_or("") : "";
    if (known.starts_with(key)) {
      if (const auto digest = Digest::parse(known.substr(key.size()))) return *digest;
    }
    const bool was_settled = stamp_.was_settled_at(std::chrono::system_clock::now());
    // A write through a mapping changes the stamp only if its page has reached the disk since.
    if (auto file = File::open(path, O_RDONLY); file && was_settled) (void)file->sync();
    VCP_TRY_ASSIGN(const Digest digest, hash_file(path));
    if (file_ && was_settled && FileStamp::of(path) == stamp_)
      (void)file_->write_at(0, key + digest.to_string());
    return digest;
  }

 private:
  static Result<File> open_locked(const FileStamp& stamp) {
    constexpr unsigned kSlots = 16'381;
    VCP_TRY_ASSIGN(const auto cache, cache_directory());
    const std::filesystem::path folder = cache / "file-hashes";
    VCP_TRY(make_directory(folder));
    VCP_TRY_ASSIGN(File file,
                   File::open(folder / std::to_string(stamp.inode % kSlots), O_RDWR | O_CREAT));
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(10);
    while (std::chrono::steady_clock::now() < deadline) {
      VCP_TRY_ASSIGN(const bool is_locked, file.lock());
      if (is_locked) return file;
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
    return fail(Code::timed_out, "the cache of hashes is locked");
  }

  FileStamp stamp_;
  Result<File> file_;  ///< Without a cache, every call hashes the file.
};

/// Passes on what was read from a file, if the file still has its stamp.
template <class Value>
Result<Value> if_unchanged(Result<Value> read, const std::string& path, const FileStamp& stamp) {
  // Only opening a file makes NFS ask its server for the status.
  const bool opens = File::open(path, O_RDONLY | O_NONBLOCK).has_value();
  if (FileStamp::of(path) != stamp) return fail(Code::conflict, "it changed while it was read");
  if (!opens || !read) return fail(Code::conflict, "it cannot be read");
  return read;
}

Result<std::string> read_stamped(const std::string& path, const FileStamp& stamp) {
  const auto file = File::open(path, O_RDONLY | O_NONBLOCK);
  if (!file) return fail(Code::conflict, "it cannot be read");
  return if_unchanged(file->read_at(0, stamp.size), path, stamp);
}

Result<Input> upload_stamped(Session& session, const std::string& path, const FileStamp& stamp) {
  // A parallel job may truncate a neighbour, which would kill a process that has mapped it. So only
  // the largest files are mapped, which the user must have declared.
  if (stamp.size > kMaxInputBytes) {
    VCP_TRY_ASSIGN(const MappedFile mapped, MappedFile::open(path));
    VCP_TRY_ASSIGN(Input uploaded, upload_input(session, mapped.bytes()));
    return if_unchanged<Input>(std::move(uploaded), path, stamp);
  }
  VCP_TRY_ASSIGN(const std::string bytes, read_stamped(path, stamp));
  return upload_input(session, bytes);
}

}  // namespace

Result<Content> send_file(Session& session, const std::string& path, const FileStamp& stamp,
                          std::size_t room) {
  if (stamp.size <= std::min(kMaxInlineInputBytes, room)) {
    VCP_TRY_ASSIGN(std::string bytes, read_stamped(path, stamp));
    return Content{.bytes = std::move(bytes)};
  }
  HashSlot slot(stamp);
  VCP_TRY_ASSIGN(const Digest digest, if_unchanged(slot.hash(path), path, stamp));
  if (session.get("/blobs/" + digest.to_string() + "?renew=true"))
    return Content{.blob_id = digest.to_string()};
  VCP_TRY_ASSIGN(Input uploaded, upload_stamped(session, path, stamp));
  return Content{.blob_id = std::move(uploaded.blob_id)};
}

Result<Content> send_bytes(Session& session, std::string bytes) {
  if (bytes.size() <= kMaxInlineInputBytes) return Content{.bytes = std::move(bytes)};
  VCP_TRY_ASSIGN(std::string id, upload_blob(session, bytes, sha256(bytes)));
  return Content{.blob_id = std::move(id)};
}

Result<ModuleSummary> send_module(Session& session, const std::string& module) {
  const auto stamp = FileStamp::of(module);
  if (!stamp || !stamp->is_file()) return find_module(session, module);
  if (const auto digest = if_unchanged(HashSlot(*stamp).hash(module), module, *stamp)) {
    auto known = fetch<ModuleSummary>(session, "/modules/" + digest->to_string() + "?own=true");
    if (known || known.error().code != Code::not_found) return known;
  }
  return find_module(session, module);
}

}  // namespace vcp::cli::exec
