// SPDX-License-Identifier: Apache-2.0
#include "folder.hpp"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <string_view>
#include <utility>

#include "base/files/files.hpp"
#include "base/json/exact.hpp"
#include "base/output/warning.hpp"
#include "tasks/results/result_record.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/system/mapped_file.hpp"
#include "vcp/base/text/plural.hpp"
#include "vcp/base/try.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

/// Lists the files that differ from the folder's result record. Returns "" if there is no record.
std::string compare_with_record(const std::string& folder, const std::vector<ListedFile>& files) {
  const auto text = read_file(folder + "/" + std::string(kResultRecordName), kMaxResultRecordBytes);
  if (!text) return {};
  ResultRecord record = parse_result_record(*text);
  std::vector<std::string> changed;
  std::vector<std::string> extra;
  for (const ListedFile& file : files) {
    const auto recorded = record.files.extract(file.path);
    if (recorded.empty()) {
      extra.push_back(file.path);
    } else if (!recorded.mapped().contains(file.sha256)) {
      changed.push_back(file.path);
    }
  }
  std::vector<std::string> missing;
  missing.reserve(record.files.size());
  for (const auto& [path, hashes] : record.files) missing.push_back(path);
  std::string found;
  if (!changed.empty()) found += "; changed: " + list_names(std::move(changed));
  if (!extra.empty()) found += "; extra: " + list_names(std::move(extra));
  if (!missing.empty()) found += "; missing: " + list_names(std::move(missing));
  return found;
}

}  // namespace

Result<std::vector<ListedFile>> list_received_files(const std::string& folder) try {
  std::vector<ListedFile> files;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
    std::string path = entry.path().lexically_relative(folder).string();
    if (entry.is_directory() && !entry.is_symlink()) continue;
    if (!entry.is_regular_file()) {
      const std::string kind = entry.is_directory() ? "a link to a folder" : "not a regular file";
      return fail(Code::invalid,
                  terminal::strip_controls("--out: " + entry.path().string() + " is " + kind +
                                           ", which no task could have written"));
    }
    if (path == kResultRecordName) continue;
    if (files.size() == kMaxTaskFiles) {
      return fail(Code::invalid, "--out: " + folder + " has more files than a task can write");
    }
    VCP_TRY_ASSIGN(const auto content, MappedFile::open(entry.path()));
    const std::string_view bytes = content.bytes();
    files.push_back({.path = std::move(path), .size = bytes.size(), .sha256 = sha256(bytes)});
  }
  std::ranges::sort(files, {}, &ListedFile::path);
  return files;
} catch (const std::filesystem::filesystem_error& error) {
  return fail(Code::io, "--out: " + error.path1().string() + ": " + error.code().message());
}

std::string describe_folder_difference(const std::string& folder, const json::Value& receipt) {
  const auto files = list_received_files(folder);
  if (!files) return files.error().message;
  std::uint64_t size = 0;
  for (const ListedFile& file : *files) size += file.size;
  const std::string own = text_at(receipt, "output_files.size");
  const std::string totals = "the folder has " + counted(size, "byte") + " in " +
                             counted(files->size(), "file") + ", and the receipt " +
                             (own.empty() ? "no files" : own + " bytes");
  const std::string names = compare_with_record(folder, *files);
  if (names.empty()) {
    return terminal::strip_controls(totals + "; `vcp tasks files " + text_at(receipt, "task_id") +
                                    "` lists them");
  }
  return terminal::strip_controls(totals + "; compared with " + std::string(kResultRecordName) +
                                  names);
}

}  // namespace vcp::cli
