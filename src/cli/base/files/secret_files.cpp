// SPDX-License-Identifier: Apache-2.0
#include "secret_files.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <filesystem>
#include <iostream>
#include <system_error>

#include "file_kinds.hpp"
#include "folder_entry.hpp"
#include "output_file.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMaxSecretBytes = std::size_t{64} << 20;

/// Locks the folder that contains a file, so that concurrent commands take turns writing there.
OwnedDescriptor lock_folder_of(const fs::path& file) {
  OwnedDescriptor folder =
      open_named_folder(file.has_parent_path() ? file.parent_path().string() : ".");
  // A script may hold this lock itself while it runs vcp, so the wait has a limit.
  lock_folder(folder, std::chrono::seconds(10));
  return folder;
}

Result<> restrict_to_owner(const std::string& path) {
  std::error_code error;
  if (is_regular_argument(path)) {
    fs::permissions(path, fs::perms::owner_read | fs::perms::owner_write, error);
  }
  if (!error) return {};
  return fail(Code::io, path + " cannot be made readable only by you: " + error.message());
}

/// Returns whether writing `bytes` could destroy a salt. Assumes that an unreadable file has one.
bool would_lose_salt(const std::string& path, std::string_view bytes) {
  if (!is_regular_argument(path)) return false;
  const auto earlier = read_text_file(path, kMaxSecretBytes);
  if (!earlier) return true;
  return *earlier != bytes && (earlier->contains("\"salt\"") || is_bare_salt(*earlier));
}

/// Returns the first STEM.N that is free for all of these files.
std::string find_free_stem(const std::string& stem, const std::vector<FileContent>& files) {
  std::string kept;
  const auto is_taken = [&kept](const FileContent& file) {
    std::error_code ignored;
    return fs::exists(fs::symlink_status(kept + file.ending, ignored));
  };
  for (std::size_t number = 1; kept.empty() || std::ranges::any_of(files, is_taken); ++number) {
    kept = stem + "." + std::to_string(number);
  }
  return kept;
}

/// Renames the files that exist, the secret first, and returns their new stem.
Result<std::string> set_aside(const std::string& stem, const std::vector<FileContent>& files) {
  std::string kept = find_free_stem(stem, files);
  for (const FileContent& file : files) {
    std::error_code error;
    if (is_regular_argument(stem + file.ending))
      fs::rename(stem + file.ending, kept + file.ending, error);
    if (!error) continue;
    return fail(Code::io, stem + file.ending + " cannot be renamed to " + kept + file.ending +
                              ": " + error.message());
  }
  return kept;
}

}  // namespace

Result<> write_secret(const std::string& path, std::string_view bytes) {
  // write_file() gives the new file the mode of the one that it replaces.
  const Result<> restricted = restrict_to_owner(path);
  return restricted ? write_file(path, bytes, 0600) : restricted;
}

Result<std::string> keep_copy(const std::string& path) {
  const OwnedDescriptor lock = lock_folder_of(path);
  const std::string ending = fs::path(path).extension().string();
  const std::string stem = path.substr(0, path.size() - ending.size());
  std::string kept = find_free_stem(stem, {{.ending = ending, .bytes = {}}}) + ending;
  std::error_code error;
  fs::copy_file(path, kept, error);
  if (!error) return kept;
  return fail(Code::io, path + " cannot be copied to " + kept + ": " + error.message());
}

Result<> write_keeping_salt(const std::string& stem, const FileContent& secret,
                            const std::vector<FileContent>& others) {
  const OwnedDescriptor lock = lock_folder_of(stem);
  std::vector<FileContent> files{secret};
  files.insert(files.end(), others.begin(), others.end());
  std::vector<std::string> salted;
  for (const FileContent& file : files) {
    if (would_lose_salt(stem + file.ending, file.bytes)) salted.push_back(file.ending);
  }
  if (!salted.empty()) {
    VCP_TRY_ASSIGN(const auto kept, set_aside(stem, files));
    for (const std::string& ending : salted) {
      // This fails for a file owned by another user, which then keeps its mode.
      static_cast<void>(restrict_to_owner(kept + ending));
      std::cerr << "vcp: the earlier salt is kept in " << kept << ending << '\n';
    }
  }
  Result<> written = write_secret(stem + secret.ending, secret.bytes);
  for (const FileContent& file : others) {
    if (written) written = write_file(stem + file.ending, file.bytes, 0666);
  }
  return written;
}

}  // namespace vcp::cli
