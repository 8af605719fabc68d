// SPDX-License-Identifier: Apache-2.0
#include "commit_marker.hpp"

#include <fcntl.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "vcp/base/big_endian.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

// Each part fits within one disk sector, which is written atomically.
constexpr std::uint64_t kCommitOffset = 0;
constexpr std::uint64_t kManifestOffset = 512;
constexpr std::string_view kCommitMagic = "VCPMARK1";
constexpr std::string_view kManifestMagic = "VCPLIST1";
constexpr std::size_t kMagicBytes = 8;
constexpr std::size_t kCommitBytes = 8;
constexpr std::size_t kManifestBytes = 8 + 8 + 32;
constexpr std::size_t kChecksumBytes = 8;
constexpr std::size_t kFileBytes = kManifestOffset + kMagicBytes + kManifestBytes + kChecksumBytes;

std::string seal(std::string_view magic, std::string_view contents) {
  std::string bytes(magic);
  bytes += contents;
  bytes += sha256(bytes).view().substr(0, kChecksumBytes);
  return bytes;
}

/// Returns the contents of the sealed part at `offset`, or nullopt if the part is damaged.
std::optional<std::string_view> unseal(std::string_view file, std::uint64_t offset,
                                       std::string_view magic, std::size_t length) {
  const std::string_view contents = file.substr(offset + kMagicBytes, length);
  if (!file.substr(offset).starts_with(seal(magic, contents))) return std::nullopt;
  return contents;
}

std::string encode(const Manifest& manifest) {
  std::string bytes;
  append_u64(bytes, manifest.number);
  append_u64(bytes, manifest.size);
  bytes += manifest.digest.view();
  return bytes;
}

Manifest decode_manifest(std::string_view bytes) {
  Manifest manifest{.number = read_u64(bytes), .size = read_u64(bytes.substr(8))};
  std::ranges::copy(bytes.substr(16), manifest.digest.bytes.begin());
  return manifest;
}

/// Returns true if a crash during the marker's first write could have left these bytes, that is, if
/// each part is either empty or has the value for a new store.
bool is_unfinished_first(std::string_view file) {
  std::string first = seal(kCommitMagic, std::string(kCommitBytes, '\0'));
  first.resize(kManifestOffset);
  first += seal(kManifestMagic, encode(Manifest{}));
  return std::ranges::equal(
      file, std::string_view(first).substr(0, file.size()),
      [](char found, char written) { return found == written || found == '\0'; });
}

}  // namespace

Result<CommitMarker> CommitMarker::open(const std::filesystem::path& path) {
  VCP_TRY_ASSIGN(File file, File::open(path, O_RDWR | O_CREAT));
  VCP_TRY_ASSIGN(const bool locked, file.lock());
  if (!locked) {
    return fail(Code::conflict,
                "another process has the store in " + path.parent_path().string() + " open");
  }
  return CommitMarker(path, std::move(file));
}

CommitMarker::CommitMarker(std::filesystem::path path, File file)
    : path_(std::move(path)), file_(std::move(file)) {}

Result<std::optional<CommitMarker::Contents>> CommitMarker::read() const {
  VCP_TRY_ASSIGN(const std::string bytes, file_.read_at(0, kFileBytes));
  if (bytes.size() == kFileBytes) {
    const auto commit = unseal(bytes, kCommitOffset, kCommitMagic, kCommitBytes);
    const auto manifest = unseal(bytes, kManifestOffset, kManifestMagic, kManifestBytes);
    if (commit && manifest) {
      return Contents{.commit = read_u64(*commit), .manifest = decode_manifest(*manifest)};
    }
  }
  if (is_unfinished_first(bytes)) return std::nullopt;
  return fail(Code::corrupt, path_.string() + " is damaged");
}

Result<> CommitMarker::write_commit(std::uint64_t number) {
  std::string bytes;
  append_u64(bytes, number);
  return file_.write_at(kCommitOffset, seal(kCommitMagic, bytes));
}

Result<> CommitMarker::write_manifest(const Manifest& manifest) {
  return file_.write_at(kManifestOffset, seal(kManifestMagic, encode(manifest)));
}

Result<> CommitMarker::set(const Contents& contents) {
  VCP_TRY(write_commit(contents.commit));
  VCP_TRY(write_manifest(contents.manifest));
  VCP_TRY(file_.sync());
  return sync_directory(path_.parent_path());
}

}  // namespace vcp::store
