// SPDX-License-Identifier: Apache-2.0
#include "vcp/store/content.hpp"

#include <fcntl.h>

#include <utility>

#include "local_copies.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/system/file_hash.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

namespace fs = std::filesystem;

constexpr DigestDirectory::Layout kContentLayout{
    .is_sharded = true, .is_durable = true, .temporary_prefix = "unfinished/"};

}  // namespace

Result<> for_each_content_file(const fs::path& directory,
                               const std::function<void(const Digest&, const fs::path&)>& visit) {
  return DigestDirectory(directory, kContentLayout).for_each(visit);
}

ContentStore::Writer::Writer(const ContentStore& store, TemporaryFile file)
    : store_(std::make_shared<const ContentStore>(store)),
      file_(std::make_unique<TemporaryFile>(std::move(file))) {}

Result<> ContentStore::Writer::append(std::string_view bytes) {
  VCP_CHECK(file_ && !digest_);
  return file_->append(bytes);
}

std::uint64_t ContentStore::Writer::size() const {
  VCP_CHECK(file_);
  return file_->size();
}

Digest ContentStore::Writer::digest() {
  VCP_CHECK(file_);
  if (!digest_) digest_ = file_->finish();
  return *digest_;
}

Result<Digest> ContentStore::Writer::finish() {
  const Digest whole = digest();
  const std::unique_ptr<TemporaryFile> file = std::move(file_);
  VCP_TRY(file->sync());
  return store_->adopt(file->path(), whole);
}

Result<ContentStore> ContentStore::open(const fs::path& directory, Random& random,
                                        ContentOrigin* origin,
                                        std::optional<std::uint64_t> cache_bytes) {
  VCP_CHECK(origin != nullptr || !cache_bytes);
  const fs::path unfinished = (directory / kContentLayout.temporary_prefix).parent_path();
  VCP_TRY(remove_path(unfinished));
  VCP_TRY(make_directory(unfinished));
  ContentStore store(directory, random, origin);
  if (cache_bytes) {
    store.cache_ = std::make_shared<LocalCopies>(store.files_, *cache_bytes);
    store.cache_->load();
  }
  return store;
}

ContentStore::ContentStore(fs::path directory, Random& random, ContentOrigin* origin)
    : files_(std::move(directory), kContentLayout), random_(&random), origin_(origin) {}

Result<ContentStore::Writer> ContentStore::create() {
  VCP_TRY_ASSIGN(TemporaryFile file, TemporaryFile::create(new_path()));
  return Writer(*this, std::move(file));
}

Result<Digest> ContentStore::put(std::string_view bytes) {
  VCP_TRY_ASSIGN(Writer writer, create());
  VCP_TRY(writer.append(bytes));
  return writer.finish();
}

Result<Digest> ContentStore::adopt(const fs::path& file) {
  VCP_TRY_ASSIGN(const Digest digest, hash_file(file));
  return adopt(file, digest);
}

Result<Digest> ContentStore::adopt(const fs::path& file, const Digest& digest) const {
  if (origin_ != nullptr) {
    VCP_TRY_ASSIGN(const File source, File::open(file, O_RDONLY));
    VCP_TRY(origin_->put(digest, source));
  }
  VCP_TRY(publish(file, digest));
  return digest;
}

Result<> ContentStore::publish(const fs::path& file, const Digest& digest) const {
  if (!cache_) return files_.publish(file, digest);
  const Kept kept = cache_->keep(digest);
  VCP_TRY_ASSIGN(const File source, File::open(file, O_RDONLY));
  VCP_TRY_ASSIGN(const std::uint64_t bytes, source.size());
  VCP_TRY(files_.publish(file, digest));
  cache_->add(digest, bytes);
  return {};
}

ContentStore::Kept ContentStore::keep_in_cache(const Digest& digest) const {
  return cache_ ? cache_->keep(digest) : nullptr;
}

Result<ContentStore::Kept> ContentStore::keep(const Digest& digest) const {
  Kept kept = keep_in_cache(digest);
  VCP_TRY(open_file(digest));
  return kept;
}

Result<ContentStore::Kept> ContentStore::keep_intact(const Digest& digest) const {
  VCP_TRY_ASSIGN(Kept kept, keep(digest));
  if (origin_ == nullptr) return kept;
  VCP_TRY_ASSIGN(const Digest found, hash_file(path(digest)));
  if (found != digest && discard_copy(digest)) return keep(digest);
  return kept;
}

std::optional<ContentStore::Kept> ContentStore::keep_if_at_hand(const Digest& digest) const {
  Kept kept = keep_in_cache(digest);
  if (cache_ && !cache_->has(digest)) return std::nullopt;
  return kept;
}

bool ContentStore::discard_copy(const Digest& digest) const {
  if (origin_ == nullptr) return false;
  spdlog::warn("the local copy of content {} is damaged, and is discarded", digest.to_string());
  return remove_copy(digest).has_value();
}

Result<> ContentStore::remove_copy(const Digest& digest) const {
  return cache_ ? cache_->remove(digest) : files_.remove(digest);
}

Result<> ContentStore::replace_copy(const Digest& digest) const {
  const std::string content = "content " + digest.to_string();
  if (!discard_copy(digest)) return fail(Code::corrupt, content + " is damaged on disk");
  // With a cache, a reader relies on `keep` and must not wait for the origin.
  if (cache_) return fail(Code::unavailable, content + " must be fetched again");
  return fetch(digest);
}

void ContentStore::trim_cache() const {
  if (cache_) cache_->trim();
}

Result<std::string> ContentStore::read(const Digest& digest) const {
  const auto read_all = [&]() -> Result<std::string> {
    VCP_TRY_ASSIGN(const File file, open_file(digest));
    VCP_TRY_ASSIGN(const std::uint64_t length, file.size());
    return file.read_at(0, length);
  };
  Result<std::string> bytes = read_all();
  if (!bytes || sha256(*bytes) == digest) return bytes;
  VCP_TRY(replace_copy(digest));
  return read_all();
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
  return remove_copy(digest);
}

Result<File> ContentStore::open_file(const Digest& digest) const {
  const Kept kept = keep_in_cache(digest);
  const fs::path path = files_.path(digest);
  Result<File> file = File::open(path, O_RDONLY);
  if (!file && file.error().code == Code::not_found && origin_ != nullptr) {
    const auto fetch_once = [&] { return File::open(path, O_RDONLY) ? Result<>() : fetch(digest); };
    VCP_TRY(cache_ ? cache_->fetch_alone(digest, fetch_once) : fetch(digest));
    file = File::open(path, O_RDONLY);
  }
  if (!file && file.error().code == Code::not_found) {
    return fail(Code::not_found, "there is no content " + digest.to_string());
  }
  return file;
}

/// Downloads content from the origin. Does nothing if the origin does not have it.
Result<> ContentStore::fetch(const Digest& digest) const {
  VCP_TRY_ASSIGN(TemporaryFile copy, TemporaryFile::create(new_path()));
  const Result<> got =
      origin_->get(digest, [&copy](std::string_view part) { return copy.append(part); });
  if (!got && got.error().code == Code::not_found) return {};
  VCP_TRY(got);
  if (copy.finish() != digest) {
    return fail(Code::corrupt,
                "content " + digest.to_string() + " is damaged in " + origin_->name());
  }
  VCP_TRY(copy.sync());
  return publish(copy.path(), digest);
}

}  // namespace vcp::store
