// SPDX-License-Identifier: Apache-2.0
#include "folder_reader.hpp"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>

#include "manifest.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli::exports {

namespace {

/// Each listed file may also have a companion, such as the mark of a download.
constexpr std::size_t kMaxOtherFiles = 100'000;

/// This is more than the longest path of a result needs.
constexpr int kMaxFolderDepth = 520;

std::unexpected<Error> fail_to_read() {
  if (errno == ENOENT) return fail(Code::not_found, "it is missing");
  return fail(Code::io, "it cannot be read: " + std::generic_category().message(errno));
}

Result<> compare_hashes(const Digest& found, const Digest& expected) {
  if (found == expected) return {};
  return fail(Code::corrupt, "its hash is not " + expected.to_string());
}

}  // namespace

Result<FolderReader> FolderReader::open(const std::string& path) {
  OwnedDescriptor root = open_named_folder(path);
  if (!root && errno == ENOTDIR)
    return fail(Code::io, path + " is not a folder; unpack an archive first");
  if (!root) return fail(Code::io, path + ": " + std::generic_category().message(errno));
  return FolderReader(path, std::move(root));
}

Result<> FolderReader::stream(const std::string& file, std::uint64_t max_bytes,
                              const TakeBytes& take) const {
  bool is_blocked = false;
  const auto entry =
      FolderEntry::find(root_, file, [&](const FolderEntry& step, const std::string&) {
        is_blocked = step.status().has_value();
        return false;
      });
  if (is_blocked) return fail(Code::corrupt, "a link or a file has the place of its folder");
  if (!entry) return fail_to_read();
  const auto status = entry->status();
  if (!status) return fail_to_read();
  if (!S_ISREG(status->st_mode)) return fail(Code::corrupt, "it is not a regular file");
  const auto too_large = [max_bytes]() -> Result<> {
    return fail(Code::corrupt, "it has more than " + std::to_string(max_bytes) + " bytes");
  };
  if (std::cmp_greater(status->st_size, max_bytes)) return too_large();
  Result<> taken;
  std::uint64_t size = 0;
  const bool is_whole = entry->read([&](std::string_view part) {
    size += part.size();
    taken = size > max_bytes ? too_large() : take(part);
    return taken.has_value();
  });
  if (taken && !is_whole) return fail_to_read();
  return taken;
}

Result<std::string> FolderReader::load(const std::string& file, std::uint64_t max_bytes) const {
  std::string bytes;
  VCP_TRY(stream(file, max_bytes, [&bytes](std::string_view part) {
    bytes += part;
    return Result<>();
  }));
  return bytes;
}

Result<std::string> FolderReader::load(const std::string& file, const Digest& hash,
                                       std::uint64_t max_bytes) const {
  VCP_TRY_ASSIGN(std::string bytes, load(file, max_bytes));
  VCP_TRY(compare_hashes(sha256(bytes), hash));
  return bytes;
}

Result<std::uint64_t> FolderReader::check(const std::string& file, const Digest& hash,
                                          std::uint64_t max_bytes) const {
  Sha256 found;
  std::uint64_t size = 0;
  VCP_TRY(stream(file, max_bytes, [&](std::string_view part) {
    found.update(part);
    size += part.size();
    return Result<>();
  }));
  VCP_TRY(compare_hashes(found.finish(), hash));
  return size;
}

Result<MappedFile> FolderReader::map(const Digest& content) const {
  return MappedFile::open(path_ + "/" + content_path(content), O_NOFOLLOW);
}

Result<std::vector<std::string>> FolderReader::find_others(
    const std::set<std::string>& listed) const try {
  const std::string prefix = path_ + "/";
  std::vector<std::string> others;
  std::size_t count = 0;
  for (std::filesystem::recursive_directory_iterator entry(prefix), end; entry != end; ++entry) {
    const bool is_folder = !entry->is_symlink() && entry->is_directory();
    std::string name = entry->path().native().substr(prefix.size()) + (is_folder ? "/" : "");
    const auto next = listed.lower_bound(name);
    if (next != listed.end() && (is_folder ? next->starts_with(name) : *next == name)) continue;
    if (++count > kMaxOtherFiles + listed.size() || entry.depth() > kMaxFolderDepth) {
      return fail(Code::corrupt, "it has too many files or folders that it does not list");
    }
    if (name == ".git/") entry.disable_recursion_pending();
    if (!is_folder || name == ".git/") others.push_back(std::move(name));
  }
  std::ranges::sort(others);
  return others;
} catch (const std::filesystem::filesystem_error& error) {
  return fail(Code::io, "its files cannot be listed: " + error.code().message());
}

}  // namespace vcp::cli::exports
