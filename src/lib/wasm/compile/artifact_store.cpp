// SPDX-License-Identifier: Apache-2.0
#include "artifact_store.hpp"

#include <fcntl.h>
#include <sodium.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <span>
#include <system_error>
#include <utility>

#include "host/descriptor.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/try.hpp"

namespace vcp::wasm {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kKeyName = "key";
constexpr std::string_view kUnfinishedPrefix = ".new-";
constexpr std::size_t kMacBytes = crypto_generichash_BYTES;
constexpr std::size_t kSizeBytes = sizeof(std::uint64_t);

/// Returns true if the file belongs to this user and no other user has access to it.
bool is_private(const struct stat& status) {
  return status.st_uid == geteuid() && (status.st_mode & (S_IRWXG | S_IRWXO)) == 0;
}

/// Returns true if root is working in another user's data directory, under that user's fsuid.
bool acts_for_another_user() { return geteuid() == 0 && setfsuid(static_cast<uid_t>(-1)) > 0; }

/// Reads a file that is private to this user. Rejects symlinks, whose target could be anyone's.
std::optional<std::string> read_private_file(const fs::path& path) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  struct stat status{};
  if (file.get() < 0 || fstat(file.get(), &status) != 0) return std::nullopt;
  if (!S_ISREG(status.st_mode) || !is_private(status)) return std::nullopt;
  std::string bytes(static_cast<std::size_t>(status.st_size), '\0');
  std::size_t done = 0;
  while (done < bytes.size()) {
    const ssize_t count = ::read(file.get(), bytes.data() + done, bytes.size() - done);
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return std::nullopt;
    done += static_cast<std::size_t>(count);
  }
  return bytes;
}

Result<TemporaryFile> write_temporary(const DigestDirectory& files,
                                      std::initializer_list<std::string_view> parts) {
  SystemRandom random;
  VCP_TRY_ASSIGN(TemporaryFile file, TemporaryFile::create(files.temporary_path(random)));
  for (const std::string_view part : parts) VCP_TRY(file.append(part));
  VCP_TRY(file.sync());  // Other hosts must not see the name before the bytes.
  return file;
}

Result<> prepare_directory(const fs::path& directory) {
  std::error_code error;
  fs::create_directories(directory.parent_path(), error);
  if (::mkdir(directory.c_str(), S_IRWXU) != 0 && errno != EEXIST) {
    return fail(Code::io, "cannot create " + directory.string() + ": " +
                              std::generic_category().message(errno));
  }
  struct stat status{};
  if (::lstat(directory.c_str(), &status) != 0 || !S_ISDIR(status.st_mode)) {
    return fail(Code::io, directory.string() + " is not a directory");
  }
  if (!is_private(status)) {
    return fail(Code::io,
                directory.string() +
                    " must belong to this user and be inaccessible to others (mode 0700), "
                    "because it holds executable machine code");
  }
  return {};
}

/// Returns the MAC key, creating it if necessary. If processes race, the first one wins.
Result<std::string> prepare_key(const DigestDirectory& files) {
  const fs::path path = files.root() / kKeyName;
  if (auto key = read_private_file(path)) return std::move(*key);
  std::string fresh(crypto_generichash_KEYBYTES, '\0');
  SystemRandom().fill(std::as_writable_bytes(std::span(fresh)));
  const auto temporary = write_temporary(files, {fresh});
  if (!temporary) return fail(Code::io, temporary.error().message);
  if (::link(temporary->path().c_str(), path.c_str()) == 0) return fresh;
  if (auto key = read_private_file(path)) return std::move(*key);
  return fail(Code::io, path.string() + " is unreadable or not private to this user");
}

}  // namespace

Result<ArtifactStore> ArtifactStore::open(fs::path directory, std::uint64_t budget_bytes) {
  // This also selects the fastest code for the MAC.
  if (sodium_init() < 0) return fail(Code::internal, "libsodium cannot be initialised");
  DigestDirectory files(std::move(directory), {.temporary_prefix = kUnfinishedPrefix});
  if (acts_for_another_user()) {
    // Root must not run machine code that the user can write. A random key matches no file, and a
    // budget of zero prevents saving.
    Key unknown;
    SystemRandom().fill(std::as_writable_bytes(std::span(unknown)));
    return ArtifactStore(std::move(files), 0, unknown);
  }
  VCP_TRY(prepare_directory(files.root()));
  VCP_TRY_ASSIGN(auto bytes, prepare_key(files));
  Key key;
  if (bytes.size() != key.size()) {
    return fail(Code::io, (files.root() / kKeyName).string() + " is damaged; delete the directory");
  }
  std::memcpy(key.data(), bytes.data(), key.size());
  return ArtifactStore(std::move(files), budget_bytes, key);
}

std::optional<ArtifactStore::Entry> ArtifactStore::load(const Digest& name) const {
  const fs::path path = files_.path(name);
  auto read = read_private_file(path);
  if (!read) return std::nullopt;
  auto file = std::make_unique<const std::string>(std::move(*read));
  const std::string_view bytes = *file;
  std::uint64_t binary_size = 0;
  const bool whole =
      bytes.size() >= kMacBytes + kSizeBytes &&
      equal_constant_time(bytes.substr(0, kMacBytes), mac(name, {bytes.substr(kMacBytes)}));
  if (!whole) {
    spdlog::warn("compiled module {} was modified after it was written; recompiling it",
                 path.string());
    ::unlink(path.c_str());
    return std::nullopt;
  }
  std::memcpy(&binary_size, bytes.data() + kMacBytes, kSizeBytes);
  ::utimensat(AT_FDCWD, path.c_str(), nullptr, AT_SYMLINK_NOFOLLOW);  // marks it as recently used
  const std::string_view content = bytes.substr(kMacBytes + kSizeBytes);
  return Entry{std::move(file), content.substr(0, binary_size), content.substr(binary_size)};
}

bool ArtifactStore::contains(const Digest& name) const {
  std::error_code ignored;
  return fs::exists(files_.path(name), ignored);
}

bool ArtifactStore::has_room(std::uint64_t bytes) const {
  std::uint64_t total = kMacBytes + kSizeBytes + bytes;
  const Result<> listed = files_.for_each([&total](const Digest&, const fs::path& file) {
    std::error_code error;
    const std::uint64_t size = fs::file_size(file, error);
    if (!error) total += size;
  });
  return listed && total <= budget_bytes_;
}

void ArtifactStore::save(const Digest& name, std::string_view binary,
                         std::string_view artifact) const {
  const std::uint64_t binary_size = binary.size();
  std::string size(kSizeBytes, '\0');
  std::memcpy(size.data(), &binary_size, kSizeBytes);
  if (kSizeBytes + binary.size() + artifact.size() > budget_bytes_) return;
  const auto file =
      write_temporary(files_, {mac(name, {size, binary, artifact}), size, binary, artifact});
  const Result<> saved = file ? files_.publish(file->path(), name) : std::unexpected(file.error());
  if (!saved) {
    spdlog::warn("compiled module {} cannot be saved: {}", name.hex(), saved.error().message);
  }
  if (file) (void)files_.evict(budget_bytes_);
}

FileClaim ArtifactStore::claim(const Digest& name, std::chrono::seconds patience,
                               const std::stop_token& stop) const {
  return FileClaim::await({.file = files_.root() / (std::string(kUnfinishedPrefix) + name.hex()),
                           .product = files_.path(name),
                           .patience = patience},
                          stop);
}

/// Covers the name as well as the content, so that one file cannot be substituted for another.
/// This is keyed BLAKE2b, because HMAC-SHA-256 would take most of the time of loading a module.
std::string ArtifactStore::mac(const Digest& name,
                               std::initializer_list<std::string_view> content) const {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
  };
  const std::string hex = name.hex();
  crypto_generichash_state state;
  crypto_generichash_init(&state, key_.data(), key_.size(), kMacBytes);
  crypto_generichash_update(&state, bytes(hex), hex.size() + 1);
  for (const std::string_view part : content) {
    crypto_generichash_update(&state, bytes(part), part.size());
  }
  std::array<unsigned char, kMacBytes> tag;
  crypto_generichash_final(&state, tag.data(), tag.size());
  return std::string(tag.begin(), tag.end());
}

}  // namespace vcp::wasm
