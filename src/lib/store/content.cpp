// SPDX-License-Identifier: Apache-2.0
#include "vcp/store/content.hpp"

#include <fcntl.h>

#include <array>
#include <span>
#include <utility>

#include "vcp/base/check.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"

namespace vcp::store {
namespace {

namespace fs = std::filesystem;

/// The subdirectory for temporary files.
constexpr std::string_view kUnfinished = "unfinished";

/// Returns the path for `digest`. Files are spread over 256 directories by the digest's first byte.
fs::path content_path(const fs::path& directory, const Digest& digest) {
  const std::string hex = digest.hex();
  return directory / hex.substr(0, 2) / hex;
}

std::string random_name(Random& random) {
  std::array<std::byte, 16> bytes;
  random.fill(bytes);
  return to_hex({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

constexpr std::size_t kPart = 1 << 20;

Result<Digest> hash_file(const fs::path& path) {
  VCP_TRY_ASSIGN(const File file, File::open(path, O_RDONLY));
  Sha256 hash;
  for (std::uint64_t offset = 0;;) {
    VCP_TRY_ASSIGN(const std::string part, file.read_at(offset, kPart));
    if (part.empty()) return hash.finish();
    hash.update(part);
    offset += part.size();
  }
}

/// Uploads the file to `origin`, if there is one.
Result<> send(ContentOrigin* origin, const Digest& digest, const fs::path& path) {
  if (origin == nullptr) return {};
  const Result<File> file = File::open(path, O_RDONLY);
  return file ? origin->put(digest, *file) : std::unexpected(file.error());
}

}  // namespace

Result<> for_each_content_file(const fs::path& directory,
                               const std::function<void(const Digest&, const fs::path&)>& visit) {
  std::error_code error;
  if (!fs::exists(directory, error) && !error) return {};
  for (fs::recursive_directory_iterator at(directory, error), end; !error && at != end;
       at.increment(error)) {
    const std::string name = at->path().filename().string();
    // Only two-digit directories hold content. Others, such as lost+found, may be unreadable.
    if (name.size() != 2) at.disable_recursion_pending();
    const std::optional<Digest> digest = Digest::parse("sha256:" + name);
    if (digest && at->path() == content_path(directory, *digest)) visit(*digest, at->path());
  }
  if (error) return fail(Code::io, "cannot list " + directory.string() + ": " + error.message());
  return {};
}

struct ContentStore::Writer::State {
  State(fs::path directory, fs::path unfinished, File opened, ContentOrigin* keeps)
      : root(std::move(directory)),
        path(std::move(unfinished)),
        file(std::move(opened)),
        origin(keeps) {}
  State(const State&) = delete;
  State& operator=(const State&) = delete;
  ~State() {
    if (!named) (void)remove_path(path);  // if that fails, the next open removes it
  }

  /// Syncs the file, uploads it to the origin, and then durably renames it to its digest.
  Result<> publish(const Digest& digest) {
    const fs::path target = content_path(root, digest);
    VCP_TRY(file.sync());
    VCP_TRY(send(origin, digest, path));
    VCP_TRY(make_directory(target.parent_path()));
    Result<> renamed = rename_durably(path, target);
    named = renamed.has_value();
    return renamed;
  }

  fs::path root;
  fs::path path;
  File file;
  ContentOrigin* origin;
  Sha256 hash;
  std::uint64_t size = 0;
  bool named = false;
};

ContentStore::Writer::Writer(std::unique_ptr<State> state) : state_(std::move(state)) {}
ContentStore::Writer::Writer(Writer&&) noexcept = default;
ContentStore::Writer& ContentStore::Writer::operator=(Writer&&) noexcept = default;
ContentStore::Writer::~Writer() = default;

Result<> ContentStore::Writer::append(std::string_view bytes) {
  VCP_CHECK(state_);
  state_->hash.update(bytes);
  state_->size += bytes.size();
  return state_->file.write(bytes);
}

std::uint64_t ContentStore::Writer::size() const {
  VCP_CHECK(state_);
  return state_->size;
}

Result<Digest> ContentStore::Writer::finish() {
  VCP_CHECK(state_);
  const std::unique_ptr<State> state = std::move(state_);
  const Digest digest = state->hash.finish();
  VCP_TRY(state->publish(digest));
  return digest;
}

Result<ContentStore> ContentStore::open(const fs::path& directory, Random& random,
                                        ContentOrigin* origin) {
  const fs::path unfinished = directory / kUnfinished;
  VCP_TRY(remove_path(unfinished));
  VCP_TRY(make_directory(unfinished));
  return ContentStore(directory, random, origin);
}

ContentStore::ContentStore(fs::path directory, Random& random, ContentOrigin* origin)
    : directory_(std::move(directory)), random_(&random), origin_(origin) {}

Result<ContentStore::Writer> ContentStore::create() {
  const fs::path path = new_path();
  VCP_TRY_ASSIGN(File file, File::open(path, O_WRONLY | O_CREAT | O_EXCL));
  return Writer(std::make_unique<Writer::State>(directory_, path, std::move(file), origin_));
}

Result<Digest> ContentStore::put(std::string_view bytes) {
  VCP_TRY_ASSIGN(Writer writer, create());
  VCP_TRY(writer.append(bytes));
  return writer.finish();
}

fs::path ContentStore::new_path() { return directory_ / kUnfinished / random_name(*random_); }

Result<Digest> ContentStore::adopt(const fs::path& file) {
  const Result<Digest> digest = hash_file(file);
  VCP_TRY(digest);
  const fs::path target = content_path(directory_, *digest);
  VCP_TRY(send(origin_, *digest, file));
  VCP_TRY(make_directory(target.parent_path()));
  VCP_TRY(rename_durably(file, target));
  return digest;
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
  Result<> listed = for_each_content_file(
      directory_, [&visit](const Digest& digest, const fs::path&) { visit(digest); });
  if (!listed || origin_ == nullptr) return listed;
  std::error_code error;
  return origin_->for_each([&](const Digest& digest) {
    if (!fs::exists(content_path(directory_, digest), error)) visit(digest);
  });
}

Result<> ContentStore::remove(const Digest& digest) {
  if (origin_ != nullptr) {
    VCP_TRY(origin_->remove(digest));
  }
  return remove_path(content_path(directory_, digest));
}

fs::path ContentStore::path(const Digest& digest) const { return content_path(directory_, digest); }

Result<File> ContentStore::open_file(const Digest& digest) const {
  const fs::path path = content_path(directory_, digest);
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
  const fs::path path = directory_ / kUnfinished / random_name(*random_);
  VCP_TRY_ASSIGN(File file, File::open(path, O_WRONLY | O_CREAT | O_EXCL));
  Writer::State copy(directory_, path, std::move(file), nullptr);
  for (std::uint64_t number = 0;; ++number) {
    VCP_TRY_ASSIGN(const auto piece, origin_->piece(digest, number));
    if (!piece && number == 0) return {};
    if (!piece) break;
    copy.hash.update(*piece);
    VCP_TRY(copy.file.write(*piece));
  }
  if (copy.hash.finish() != digest) {
    return fail(Code::corrupt, "content " + digest.to_string() + " is damaged in the database");
  }
  return copy.publish(digest);
}

}  // namespace vcp::store
