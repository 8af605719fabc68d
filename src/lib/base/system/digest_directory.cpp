// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/system/digest_directory.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <string>
#include <system_error>

#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"

namespace vcp {

namespace fs = std::filesystem;

Result<TemporaryFile> TemporaryFile::create(fs::path path) {
  VCP_TRY_ASSIGN(File file, File::open(path, O_WRONLY | O_CREAT | O_EXCL));
  return TemporaryFile(std::move(path), std::move(file));
}

TemporaryFile::TemporaryFile(TemporaryFile&& other) noexcept
    : path_(std::exchange(other.path_, {})),
      file_(std::move(other.file_)),
      hash_(std::move(other.hash_)),
      size_(other.size_) {}

TemporaryFile::~TemporaryFile() {
  if (!path_.empty()) ::unlink(path_.c_str());  // a published file no longer has this name
}

Result<> TemporaryFile::append(std::string_view bytes) {
  hash_.update(bytes);
  size_ += bytes.size();
  return file_.write(bytes);
}

fs::path DigestDirectory::path(const Digest& digest) const {
  const std::string hex = digest.hex();
  return layout_.is_sharded ? root_ / hex.substr(0, 2) / hex : root_ / hex;
}

fs::path DigestDirectory::temporary_path(Random& random) const {
  std::array<char, 16> bytes{};
  random.fill(std::as_writable_bytes(std::span(bytes)));
  std::string name(layout_.temporary_prefix);
  return root_ / name.append(to_hex({bytes.data(), bytes.size()})).append(layout_.temporary_suffix);
}

Result<> DigestDirectory::publish(const fs::path& file, const Digest& digest) const {
  const fs::path target = path(digest);
  if (layout_.is_sharded) VCP_TRY(make_directory(target.parent_path()));
  return layout_.is_durable ? rename_durably(file, target) : rename_path(file, target);
}

Result<> DigestDirectory::remove_temporary_files() const {
  return walk([this](const fs::directory_entry& file) {
    if (is_temporary(file.path())) ::unlink(file.path().c_str());
  });
}

Result<> DigestDirectory::for_each(
    const std::function<void(const Digest&, const fs::path&)>& visit) const {
  return walk([&](const fs::directory_entry& file) {
    if (const auto digest = digest_of(file.path())) visit(*digest, file.path());
  });
}

std::vector<DigestDirectory::Entry> DigestDirectory::evict(std::uint64_t max_bytes) const {
  struct Found {
    fs::path path;
    fs::file_time_type modified;
    std::uint64_t bytes;
  };
  std::vector<Found> files;
  (void)walk([&](const fs::directory_entry& file) {  // evict what can be listed
    if (!digest_of(file.path()) && !is_temporary(file.path())) return;
    std::error_code error;  // set for a directory, or if another process has removed the file
    Found found{file.path(), file.last_write_time(error), file.file_size(error)};
    if (!error) files.push_back(std::move(found));
  });
  std::ranges::sort(files, std::ranges::greater(), &Found::modified);
  std::vector<Entry> kept;
  std::uint64_t total = 0;
  for (const Found& file : files) {
    total += file.bytes;
    if (total > max_bytes) {
      ::unlink(file.path.c_str());
    } else if (const auto digest = digest_of(file.path)) {
      kept.push_back({.digest = *digest, .bytes = file.bytes});
    }
  }
  return kept;
}

Result<> DigestDirectory::walk(const std::function<void(const fs::directory_entry&)>& visit) const {
  std::error_code error;
  if (!fs::exists(root_, error) && !error) return {};
  for (fs::recursive_directory_iterator at(root_, error), end; !error && at != end;
       at.increment(error)) {
    // Only two-digit directories hold files. Others, such as lost+found, may be unreadable.
    const bool is_shard = layout_.is_sharded && at->path().filename().native().size() == 2;
    if (!is_shard) at.disable_recursion_pending();
    visit(*at);
  }
  if (error) return fail(Code::io, "cannot list " + root_.string() + ": " + error.message());
  return {};
}

std::optional<Digest> DigestDirectory::digest_of(const fs::path& file) const {
  const std::optional<Digest> digest = Digest::parse("sha256:" + file.filename().string());
  return digest && file == path(*digest) ? digest : std::nullopt;
}

bool DigestDirectory::is_temporary(const fs::path& file) const {
  const std::string name = file.filename().string();
  return name.starts_with(layout_.temporary_prefix) && name.ends_with(layout_.temporary_suffix);
}

}  // namespace vcp
