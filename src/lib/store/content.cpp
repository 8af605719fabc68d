// SPDX-License-Identifier: Apache-2.0
#include "vcp/store/content.hpp"

#include <fcntl.h>

#include <utility>

#include "vcp/base/check.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/system/file_hash.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

namespace fs = std::filesystem;

constexpr DigestDirectory::Layout kContentLayout{
    .is_sharded = true, .is_durable = true, .temporary_prefix = "unfinished/"};

/// Uploads a synced file to `origin`, if there is one, and then renames it to its digest.
Result<Digest> publish_content(const DigestDirectory& files, ContentOrigin* origin,
                               const fs::path& path, const Digest& digest) {
  if (origin != nullptr) {
    VCP_TRY_ASSIGN(const File file, File::open(path, O_RDONLY));
    VCP_TRY(origin->put(digest, file));
  }
  VCP_TRY(files.publish(path, digest));
  return digest;
}

}  // namespace

Result<> for_each_content_file(const fs::path& directory,
                               const std::function<void(const Digest&, const fs::path&)>& visit) {
  return DigestDirectory(directory, kContentLayout).for_each(visit);
}

ContentStore::Writer::Writer(DigestDirectory files, ContentOrigin* origin, TemporaryFile file)
    : files_(std::move(files)),
      origin_(origin),
      file_(std::make_unique<TemporaryFile>(std::move(file))) {}

Result<> ContentStore::Writer::append(std::string_view bytes) {
  VCP_CHECK(file_);
  return file_->append(bytes);
}

std::uint64_t ContentStore::Writer::size() const {
  VCP_CHECK(file_);
  return file_->size();
}

Result<Digest> ContentStore::Writer::finish() {
  VCP_CHECK(file_);
  const std::unique_ptr<TemporaryFile> file = std::move(file_);
  VCP_TRY(file->sync());
  return publish_content(files_, origin_, file->path(), file->finish());
}

Result<ContentStore> ContentStore::open(const fs::path& directory, Random& random,
                                        ContentOrigin* origin) {
  const fs::path unfinished = (directory / kContentLayout.temporary_prefix).parent_path();
  VCP_TRY(remove_path(unfinished));
  VCP_TRY(make_directory(unfinished));
  return ContentStore(directory, random, origin);
}

ContentStore::ContentStore(fs::path directory, Random& random, ContentOrigin* origin)
    : files_(std::move(directory), kContentLayout), random_(&random), origin_(origin) {}

Result<ContentStore::Writer> ContentStore::create() {
  VCP_TRY_ASSIGN(TemporaryFile file, TemporaryFile::create(new_path()));
  return Writer(files_, origin_, std::move(file));
}

Result<Digest> ContentStore::put(std::string_view bytes) {
  VCP_TRY_ASSIGN(Writer writer, create());
  VCP_TRY(writer.append(bytes));
  return writer.finish();
}

Result<Digest> ContentStore::adopt(const fs::path& file) {
  VCP_TRY_ASSIGN(const Digest digest, hash_file(file));
  return publish_content(files_, origin_, file, digest);
}

Result<std::string> ContentStore::read(const Digest& digest) const {
  VCP_TRY_ASSIGN(const std::uint64_t length, size(digest));
  Result<std::string> bytes = read(digest, 0, length);
  if (bytes && sha256(*bytes) != digest) {
    return fail(Code::corrupt, "content " + digest.to_string() + " is damaged on disk");
  }
  return bytes;
}

Result<std::string> ContentStore::read(const Digest& digest, std::uint64_t offset,
                                       std::size_t length) const {
  VCP_TRY_ASSIGN(const File file, open_file(digest));
  return file.read_at(offset, length);
}

Result<std::uint64_t> ContentStore::size(const Digest& digest) const {
  VCP_TRY_ASSIGN(const File file, open_file(digest));
  return file.size();
}

Result<> ContentStore::for_each(const std::function<void(const Digest&)>& visit) const {
  Result<> listed =
      files_.for_each([&visit](const Digest& digest, const fs::path&) { visit(digest); });
  if (!listed || origin_ == nullptr) return listed;
  std::error_code error;
  return origin_->for_each([&](const Digest& digest) {
    if (!fs::exists(files_.path(digest), error)) visit(digest);
  });
}

Result<> ContentStore::remove(const Digest& digest) {
  if (origin_ != nullptr) {
    VCP_TRY(origin_->remove(digest));
  }
  return files_.remove(digest);
}

Result<File> ContentStore::open_file(const Digest& digest) const {
  const fs::path path = files_.path(digest);
  Result<File> file = File::open(path, O_RDONLY);
  if (!file && file.error().code == Code::not_found && origin_ != nullptr) {
    VCP_TRY(fetch(digest));
    file = File::open(path, O_RDONLY);
  }
  if (!file && file.error().code == Code::not_found) {
    return fail(Code::not_found, "there is no content " + digest.to_string());
  }
  return file;
}

/// Downloads content from the origin piece by piece. Does nothing if the origin does not have it.
Result<> ContentStore::fetch(const Digest& digest) const {
  VCP_TRY_ASSIGN(TemporaryFile copy, TemporaryFile::create(new_path()));
  for (std::uint64_t number = 0;; ++number) {
    VCP_TRY_ASSIGN(const auto piece, origin_->piece(digest, number));
    if (!piece && number == 0) return {};
    if (!piece) break;
    VCP_TRY(copy.append(*piece));
  }
  if (copy.finish() != digest) {
    return fail(Code::corrupt, "content " + digest.to_string() + " is damaged in the database");
  }
  VCP_TRY(copy.sync());
  return files_.publish(copy.path(), digest);
}

}  // namespace vcp::store
