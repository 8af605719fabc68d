// SPDX-License-Identifier: Apache-2.0
#include "manifest.hpp"

#include <fcntl.h>
#include <rocksdb/file_system.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "log_tail.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

constexpr std::string_view kPrefix = "MANIFEST-";
constexpr std::size_t kMaxNameBytes = 64;

/// Opens a file that every database has. Only a missing file is reported as corruption.
Result<File> open_required(const std::filesystem::path& path) {
  Result<File> file = File::open(path, O_RDONLY);
  if (!file && file.error().code == Code::not_found) file.error().code = Code::corrupt;
  return file;
}

/// Reads the name of the current manifest from the file CURRENT.
Result<std::string> current_name(const std::filesystem::path& store) {
  VCP_TRY_ASSIGN(const File current, open_required(store / "CURRENT"));
  Result<std::string> name = current.read_at(0, kMaxNameBytes);
  VCP_TRY(name);
  if (!name->starts_with(kPrefix) || !name->ends_with('\n')) {
    return fail(Code::corrupt, (store / "CURRENT").string() + " is damaged");
  }
  name->pop_back();
  return name;
}

std::uint64_t number_in(std::string_view name) {
  return leading_number(name.substr(kPrefix.size())).value_or(0);
}

/// Fingerprints the first `size` bytes of a manifest, or the whole file if it is shorter.
Result<Manifest> read_list(const File& file, std::uint64_t number, std::uint64_t size) {
  VCP_TRY_ASSIGN(const std::string bytes, file.read_at(0, size));
  return Manifest{.number = number, .size = bytes.size(), .digest = sha256(bytes)};
}

/// Reads the first `size` bytes of a file.
class FilePrefix final : public rocksdb::FSSequentialFileOwnerWrapper {
 public:
  FilePrefix(std::unique_ptr<rocksdb::FSSequentialFile> file, std::uint64_t size)
      : FSSequentialFileOwnerWrapper(std::move(file)), left_(size) {}

  rocksdb::IOStatus Read(std::size_t length, const rocksdb::IOOptions& options,
                         rocksdb::Slice* result, char* scratch,
                         rocksdb::IODebugContext* context) override {
    const auto allowed = static_cast<std::size_t>(std::min<std::uint64_t>(length, left_));
    rocksdb::IOStatus status = target()->Read(allowed, options, result, scratch, context);
    if (status.ok()) left_ -= result->size();
    return status;
  }

 private:
  std::uint64_t left_;
};

class HidingTail final : public rocksdb::FileSystemWrapper {
 public:
  HidingTail(const std::shared_ptr<rocksdb::FileSystem>& files, InvalidTail tail)
      : FileSystemWrapper(files), tail_(std::move(tail)) {}

  [[nodiscard]] const char* Name() const override { return "HidingTail"; }

  rocksdb::IOStatus NewSequentialFile(const std::string& path, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSSequentialFile>* file,
                                      rocksdb::IODebugContext* context) override {
    rocksdb::IOStatus status = target()->NewSequentialFile(path, options, file, context);
    if (status.ok() && std::filesystem::path(path).filename() == tail_.file.filename()) {
      *file = std::make_unique<FilePrefix>(std::move(*file), tail_.begin);
    }
    return status;
  }

 private:
  InvalidTail tail_;
};

}  // namespace

Result<Manifest> read_manifest(const std::filesystem::path& store) {
  VCP_TRY_ASSIGN(const std::string name, current_name(store));
  VCP_TRY_ASSIGN(File file, File::open(store / name, O_RDONLY));
  VCP_TRY_ASSIGN(const std::uint64_t size, file.size());
  const Result<Manifest> manifest = read_list(file, number_in(name), size);
  VCP_TRY(file.sync());
  // RocksDB may have just renamed CURRENT, and the commit marker must not be ahead of the disk.
  VCP_TRY(sync_directory(store));
  return manifest;
}

Result<> check_manifest(const std::filesystem::path& store, const Manifest& known) {
  VCP_TRY_ASSIGN(const std::string name, current_name(store));
  const std::uint64_t number = number_in(name);
  VCP_TRY_ASSIGN(const File file, open_required(store / name));
  if (number > known.number) return {};
  VCP_TRY_ASSIGN(const Manifest found, read_list(file, number, known.size));
  const bool same = number == known.number && found.digest == known.digest;
  if (!same) return fail(Code::corrupt, (store / name).string() + " is truncated or damaged");
  return {};
}

Result<std::optional<InvalidTail>> find_invalid_tail(const std::filesystem::path& store) {
  VCP_TRY_ASSIGN(const std::string name, current_name(store));
  const Result<LogTail> tail = read_log_tail(store / name);
  if (!tail && tail.error().code == Code::not_found) {
    return fail(Code::corrupt, tail.error().message);
  }
  VCP_TRY(tail);
  if (!tail->damaged) return std::nullopt;
  return InvalidTail{.file = store / name, .begin = tail->end};
}

std::unique_ptr<rocksdb::Env> make_tail_hiding_env(const InvalidTail& tail,
                                                   const rocksdb::Env& base) {
  return rocksdb::NewCompositeEnv(std::make_shared<HidingTail>(base.GetFileSystem(), tail));
}

}  // namespace vcp::store
