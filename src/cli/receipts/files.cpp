// SPDX-License-Identifier: Apache-2.0
#include "files.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string_view>
#include <utility>

#include "base/files/output_file.hpp"
#include "base/json/exact.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

/// The timeout allows for the server reading each chunk of a file before sending it.
constexpr std::chrono::minutes kStateDownloadTimeout{5};

/// Extra room in a download's size limit, which also applies to an error response.
constexpr std::uint64_t kMaxProblemBytes = std::uint64_t{64} << 10;

std::string files_target(const std::string& task) {
  return "/tasks/" + client::percent_encode(task) + "/files";
}

/// Rewrites the server's refusal to list a segment's files so that it says what to do.
Error explain_missing_state(Error error) {
  if (error.code == Code::conflict) {
    error.message =
        "this segment cannot be replayed, because the state that it started from is no longer "
        "kept: submit runs with --keep-state, or give its files and its state/ with --file";
  } else if (error.code == Code::invalid) {
    error.code = Code::conflict;
    error.message =
        "this server's release does not provide the state that a segment started from: give its "
        "files and its state/ with --file";
  }
  return error;
}

Result<LocalFile> download_given_file(Session& session, const json::Value& receipt,
                                      const ListedFile& file, const std::filesystem::path& place) {
  const std::string target = task_file_target(text_at(receipt, "task_id"), file.path, true);
  OutputFile out(place.string());
  Result<> saved = download_content(session, target, file.size,
                                    [&out](std::string_view part) { return out.write(part); });
  if (saved) saved = out.finish();
  VCP_TRY(saved);
  VCP_TRY_ASSIGN(auto content, MappedFile::open(place));
  if (sha256(content.bytes()) != file.sha256) {
    return fail(Code::corrupt,
                "the server's " + json::quote(file.path) + " does not match the receipt");
  }
  return LocalFile{.path = file.path, .source = place, .content = std::move(content)};
}

}  // namespace

std::vector<ListedFile> list_local_files(std::span<const LocalFile> files) {
  std::vector<ListedFile> listed;
  listed.reserve(files.size());
  for (const LocalFile& file : files) {
    const std::string_view bytes = file.content.bytes();
    listed.push_back({.path = file.path, .size = bytes.size(), .sha256 = sha256(bytes)});
  }
  return listed;
}

bool files_match_receipt(const json::Value& receipt, std::span<const ListedFile> files) {
  const std::string hash = text_at(receipt, "files.sha256");
  return hash.empty() ? files.empty() : hash == sha256(to_json(files)).to_string();
}

Result<std::vector<ListedFile>> list_given_files(Session& session, const std::string& task) {
  auto files = list_task_files(session, task, true);
  if (!files) return std::unexpected(explain_missing_state(files.error()));
  return files;
}

std::string task_file_target(const std::string& task, const std::string& path, bool given) {
  std::string target = files_target(task);
  for (const std::filesystem::path& name : std::filesystem::path(path)) {
    target += "/" + client::percent_encode(name.string());
  }
  return given ? target + "?given=true" : target;
}

Result<> download_content(Session& session, const std::string& target, std::uint64_t size,
                          const client::Sink& sink) {
  return session.download(target, sink, kStateDownloadTimeout, size + kMaxProblemBytes);
}

Result<std::vector<ListedFile>> list_task_files(Session& session, const std::string& task,
                                                bool given) {
  const auto items = session.list(files_target(task) + (given ? "?given=true" : ""), kMaxTaskFiles);
  VCP_TRY(items);
  std::vector<ListedFile> files;
  for (const std::string& item : *items) {
    json::Document document;
    VCP_TRY_ASSIGN(const auto file, read(document, item));
    files.push_back({.path = text_at(file, "path"),
                     .size = integer_at(file, "size"),
                     .sha256 = Digest::parse(text_at(file, "sha256")).value_or(Digest{})});
  }
  return files;
}

Result<std::vector<LocalFile>> files_to_replay(Session& session, const json::Value& receipt,
                                               const std::vector<std::string>& arguments,
                                               const std::filesystem::path& folder) {
  auto files = map_files(arguments);
  VCP_TRY(files);
  const std::vector<ListedFile> local = list_local_files(*files);
  if (files_match_receipt(receipt, local)) return files;
  if (receipt.find("clock_ns") && receipt.find("files")) {
    VCP_TRY_ASSIGN(const auto given, list_given_files(session, text_at(receipt, "task_id")));
    if (!files_match_receipt(receipt, given)) {
      return fail(Code::corrupt,
                  "the server's list of the segment's files does not match the receipt");
    }
    for (const ListedFile& file : given) {
      if (std::ranges::binary_search(local, file.path, {}, &ListedFile::path)) continue;
      // Use numbered names, so that paths from the server never reach the local file system.
      const std::filesystem::path place = folder / ("given-" + std::to_string(files->size()));
      VCP_TRY_ASSIGN(auto fetched, download_given_file(session, receipt, file, place));
      files->push_back(std::move(fetched));
    }
    std::ranges::sort(*files, {}, &LocalFile::path);
    if (files_match_receipt(receipt, list_local_files(*files))) return files;
  }
  return fail(
      Code::invalid,
      local.empty()
          ? "the task had input files: pass the same files with --file, or its model with --model"
          : "these files do not match the task's input files");
}

}  // namespace vcp::cli
