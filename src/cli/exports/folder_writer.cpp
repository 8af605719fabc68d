// SPDX-License-Identifier: Apache-2.0
#include "folder_writer.hpp"

#include <fcntl.h>
#include <sys/sendfile.h>

#include <cerrno>
#include <filesystem>
#include <iostream>
#include <system_error>

#include "base/files/output_file.hpp"
#include "claims.hpp"
#include "manifest.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli::exports {

namespace {

/// Everything but content is written here first, so that a repeated export can discard it without
/// touching files that the user has added.
constexpr const char* kDraftFolder = "export.draft/";

constexpr std::string_view kUnfinishedText =
    "Repeat `vcp receipts export` to finish this folder.\n";

constexpr std::string_view kGitAttributesText =
    "# Other line endings would change the hashes.\n* -text\n";

constexpr std::array kDraftedNames{"receipts",        "results",         kGitAttributesFile,
                                   kDocumentFiles[0], kDocumentFiles[1], kDocumentFiles[2]};

GiveBytes giving(std::string_view bytes) {
  return [bytes](const TakeBytes& take) { return take(bytes); };
}

bool make_subfolder(const FolderEntry& entry, const std::string& /*path*/) {
  return ::mkdirat(entry.folder.get(), entry.name.c_str(), 0777) == 0 || errno == EEXIST;
}

/// Creates a file, and its folders if necessary. No link is on the way, because `begin` has removed
/// or checked what was there.
OwnedDescriptor create_file(const OwnedDescriptor& root, const std::string& path) {
  const auto attempt = [&] {
    return OwnedDescriptor(
        ::openat(root.get(), path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666));
  };
  OwnedDescriptor file = attempt();
  if (file || errno != ENOENT || !FolderEntry::find(root, path, make_subfolder)) return file;
  return attempt();
}

/// Removes a file if it has this hash, and then its folders if they are empty.
void remove_exported_file(const FolderReader& reader, const std::string& path, const Digest& hash) {
  const auto file = FolderEntry::find(reader.root(), path);
  if (!file || file->content() != hash || !file->remove_file()) return;
  for (auto above = std::filesystem::path(path).parent_path(); !above.empty();
       above = above.parent_path()) {
    if (::unlinkat(reader.root().get(), above.c_str(), AT_REMOVEDIR) != 0) return;
  }
}

/// Removes the results that a task's receipt lists.
void remove_exported_results(const FolderReader& reader, const Entry& task) {
  const auto receipt = reader.load(receipt_path(task.task_id), task.sha256, log::kMaxReceiptBytes);
  const auto claims = parse_claims(receipt.value_or(""));
  if (!claims) return;
  remove_exported_file(reader, output_path(task.name), claims->output.sha256);
  const std::optional<HashedContent>& list = claims->output_files;
  if (!list) return;
  const auto text = reader.load(content_path(list->sha256), list->sha256, kMaxListBytes);
  const auto files = parse_file_list(text.value_or(""));
  if (!files) return;
  for (const ListedFile& file : *files) {
    remove_exported_file(reader, result_path(task.name, file.path), file.sha256);
  }
}

}  // namespace

Result<std::unique_ptr<FolderWriter>> FolderWriter::open(const std::string& path) {
  VCP_TRY(make_folder(path));
  VCP_TRY_ASSIGN(FolderReader reader, FolderReader::open(path));
  if (!lock_folder(reader.root(), std::chrono::milliseconds(0))) {
    return fail(Code::conflict, "another process is writing to " + path);
  }
  auto writer = std::make_unique<FolderWriter>(std::move(reader));
  VCP_TRY(writer->begin());
  return writer;
}

Result<> FolderWriter::begin() {
  const std::filesystem::path root = reader_.path();
  std::error_code ignored;
  is_resumed_ = is_regular_file(symlink_status(root / kUnfinishedFile, ignored)) &&
                !exists(root / kManifestFile, ignored);
  if (is_resumed_) {
    VCP_TRY(undo_interrupted_finish());
    VCP_TRY(check_places_are_free());
    std::cerr << "vcp: continuing the unfinished export in " << reader_.path() << '\n';
    // Rows may have been retried or repaired since.
    VCP_TRY(remove_path((root / kDraftFolder).parent_path()));
  } else if (std::filesystem::is_empty(root, ignored)) {
    VCP_TRY(create(kUnfinishedFile, giving(kUnfinishedText)));
  } else {
    return fail(
        Code::conflict,
        reader_.path() + " is not empty, and an export replaces nothing: choose a new folder");
  }
  for (const std::string& folder :
       {std::string("content/"), kDraftFolder + std::string("results/")}) {
    if (!FolderEntry::find(reader_.root(), folder, make_subfolder)) return fail_to_write(folder);
  }
  return put(kGitAttributesFile, kGitAttributesText);
}

/// Removes what `finish` had moved into place, which the marker's manifest lists. A file that the
/// user has added or changed stays, and `check_places_are_free` then reports its place.
Result<> FolderWriter::undo_interrupted_finish() const {
  const auto manifest =
      parse_manifest(reader_.load(kUnfinishedFile, kMaxManifestBytes).value_or(""));
  if (!manifest) return {};
  for (const Entry& task : manifest->tasks) {
    remove_exported_results(reader_, task);
    remove_exported_file(reader_, receipt_path(task.task_id), task.sha256);
  }
  ::unlinkat(reader_.root().get(), "results", AT_REMOVEDIR);  // It may never have had a file.
  for (std::size_t i = 0; i < kDocumentFiles.size(); ++i) {
    remove_exported_file(reader_, kDocumentFiles[i], manifest->documents[i]);
  }
  remove_exported_file(reader_, kGitAttributesFile, sha256(kGitAttributesText));
  return rewrite_marker(kUnfinishedText);
}

/// Also makes everything durable that has been written so far.
Result<> FolderWriter::rewrite_marker(std::string_view text) const {
  const std::filesystem::path root = reader_.path();
  VCP_TRY_ASSIGN(File marker, File::open(root / kUnfinishedFile, O_WRONLY | O_TRUNC | O_NOFOLLOW));
  VCP_TRY(marker.write(text));
  if (::syncfs(reader_.root().get()) != 0) return fail_to_write("");
  return {};
}

Result<> FolderWriter::check_places_are_free() const {
  for (const char* name : kDraftedNames) {
    const std::string place = reader_.path() + "/" + name;
    if (std::error_code ignored; exists(std::filesystem::symlink_status(place, ignored))) {
      return fail(
          Code::conflict,
          place +
              " is in the way, and an export replaces nothing: move it, and repeat the command");
    }
  }
  return {};
}

Result<> FolderWriter::put(const std::string& file, std::string_view bytes) const {
  return create(kDraftFolder + file, giving(bytes));
}

Result<> FolderWriter::offer(std::string_view bytes) {
  return store(sha256(bytes), giving(bytes), false);
}

Result<> FolderWriter::require(const Digest& hash, const GiveBytes& give) {
  return store(hash, give, true);
}

Result<> FolderWriter::copy(const Digest& hash, const std::string& file) const {
  if (hash == empty_) return put(file, "");
  constexpr std::size_t kPartBytes = 1 << 20;
  const OwnedDescriptor in(::openat(reader_.root().get(), content_path(hash).c_str(),
                                    O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  if (!in) return fail_to_write(file);
  const OwnedDescriptor out = create_file(reader_.root(), kDraftFolder + file);
  if (!out) return fail_to_write(file);
  while (const ssize_t count = ::sendfile(out.get(), in.get(), nullptr, kPartBytes)) {
    if (count < 0 && errno != EINTR) return fail_to_write(file);
  }
  return {};
}

Result<std::uint64_t> FolderWriter::finish(std::string_view manifest) try {
  const std::filesystem::path root = reader_.path();
  std::uint64_t size = 0;
  for (const auto& file : std::filesystem::directory_iterator(root / "content")) {
    const auto hash = Digest::parse("sha256:" + file.path().filename().string());
    if (!hash) continue;
    if (is_required(*hash)) {
      size += file.file_size();
    } else {
      VCP_TRY(remove_path(file.path()));
    }
  }
  // The marker becomes the manifest, so that a crash leaves exactly one of them.
  VCP_TRY(rewrite_marker(manifest));
  VCP_TRY(check_places_are_free());
  for (const char* name : kDraftedNames)
    VCP_TRY(rename_path(root / kDraftFolder / name, root / name));
  VCP_TRY(remove_path(root / kDraftFolder));
  VCP_TRY(rename_durably(root / kUnfinishedFile, root / kManifestFile));
  return size;
} catch (const std::filesystem::filesystem_error& error) {
  return fail(Code::io, error.path1().string() + ": " + error.code().message());
}

Result<> FolderWriter::create(const std::string& file, const GiveBytes& give) const {
  const OwnedDescriptor out = create_file(reader_.root(), file);
  if (!out) return fail_to_write(file);
  Result<> given = give([&](std::string_view part) -> Result<> {
    if (!write_fully(out.get(), part)) return fail_to_write(file);
    return {};
  });
  if (!given) VCP_TRY(remove_path(reader_.path() + "/" + file));
  return given;
}

Result<> FolderWriter::store(const Digest& hash, const GiveBytes& give, bool is_required) {
  if (hash == empty_) return {};
  const GiveBytes give_checked = [&](const TakeBytes& take) -> Result<> {
    Sha256 found;
    VCP_TRY(give([&](std::string_view part) {
      found.update(part);
      return take(part);
    }));
    if (found.finish() == hash) return {};
    return fail(Code::corrupt, "the server's content does not match the receipt");
  };
  Shard& shard = shards_[hash.bytes.front()];
  const MutexLock lock(shard.mutex);
  if (!shard.is_required.contains(hash)) {
    const std::string file = content_path(hash);
    const bool is_kept = is_resumed_ && reader_.check(file, hash, kMaxContentBytes);
    if (is_resumed_ && !is_kept) VCP_TRY(remove_path(reader_.path() + "/" + file));
    if (!is_kept) VCP_TRY(create(file, give_checked));
  }
  shard.is_required[hash] |= is_required;
  return {};
}

bool FolderWriter::is_required(const Digest& hash) {
  Shard& shard = shards_[hash.bytes.front()];
  const MutexLock lock(shard.mutex);
  const auto found = shard.is_required.find(hash);
  return found != shard.is_required.end() && found->second;
}

std::unexpected<Error> FolderWriter::fail_to_write(const std::string& file) const {
  const std::string reason = std::generic_category().message(errno);
  return fail(Code::io, reader_.path() + "/" + file + " cannot be written: " + reason);
}

}  // namespace vcp::cli::exports
