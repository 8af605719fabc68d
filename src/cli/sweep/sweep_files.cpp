// SPDX-License-Identifier: Apache-2.0
#include "sweep_files.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

#include "submit/packages.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

/// The limit on the inline files of one task. Many tasks may name the same file, and the server
/// stores inline files again for each.
constexpr std::size_t kMaxOwnInlineBytes = std::size_t{16} << 10;

}  // namespace

Result<> SweepFiles::take_shared(Submission& pattern, const Parameters& parameters) {
  const auto varies = [&parameters](const std::string& text) {
    return !find_placeholders(text, parameters).names.empty();
  };
  const auto fixed = std::ranges::partition(pattern.files, varies);
  VCP_TRY_ASSIGN(auto files, map_files({fixed.begin(), fixed.end()}, finder("file")));
  pattern.files.erase(fixed.begin(), fixed.end());
  shared_ = std::move(files);
  if (!pattern.argv.empty()) {
    const std::string first = pattern.argv.front();
    script_varies_ = varies(first);
    const auto is_named_so = [&first](const std::string& file) {
      return file.starts_with(first + "=");
    };
    const bool is_given = std::ranges::find(shared_, first, &LocalFile::path) != shared_.end() ||
                          std::ranges::any_of(pattern.files, is_named_so);
    if (!script_varies_ && !is_given) {
      VCP_TRY(add_script(pattern, shared_, finder("argv")));
    }
  }
  for (const LocalFile& file : shared_) shared_paths_.insert(file.path);
  return {};
}

Result<std::vector<LocalFile>> SweepFiles::map_own(Submission& task) {
  VCP_TRY_ASSIGN(auto files, map_files(task.files, finder("file")));
  for (const LocalFile& file : files) {
    if (!shared_paths_.contains(file.path)) continue;
    return fail(Code::invalid, "--file: " + file.source.string() + " is not the only file named '" +
                                   file.path + "'");
  }
  if (script_varies_) {
    VCP_TRY(add_script(task, files, finder("argv")));
    std::erase_if(files,
                  [this](const LocalFile& file) { return shared_paths_.contains(file.path); });
  }
  return files;
}

Result<> SweepFiles::share_packages(std::vector<std::string> requirements,
                                    const std::string& interpreter, Submission& pattern) {
  if (requirements.empty()) return {};
  for (std::string& requirement : requirements) {
    if (requirement.ends_with(".whl")) requirement = paths_.find("package", requirement);
  }
  VCP_TRY(add_packages(session_, requirements, interpreter, pattern, shared_));
  // The user's script must stay the first argument until `map_own` has seen it.
  loader_ = std::move(pattern.argv.front());
  pattern.argv.erase(pattern.argv.begin());
  return {};
}

Result<> SweepFiles::send_shared() {
  VCP_TRY_ASSIGN(auto sent, send_files(session_, shared_, 0));
  sent_shared_ = std::move(sent);
  return {};
}

Result<SweepFiles::OfTask> SweepFiles::send(Submission& task) {
  VCP_TRY_ASSIGN(auto own, map_own(task));
  if (!loader_.empty()) task.argv.insert(task.argv.begin(), loader_);
  OfTask files{.own = std::move(own), .sent = sent_shared_};
  std::size_t room = kMaxOwnInlineBytes;
  for (const LocalFile& file : files.own) {
    if (const auto known = blobs_.find(file.source.string()); known != blobs_.end()) {
      files.sent.push_back({.path = file.path, .blob_id = known->second});
      continue;
    }
    VCP_TRY_ASSIGN(auto one, send_files(session_, std::span(&file, 1), room));
    const SentFile& sent = files.sent.emplace_back(std::move(one.front()));
    if (sent.blob_id.empty()) {
      room -= sent.bytes.size();
    } else {
      blobs_.emplace(file.source.string(), sent.blob_id);
    }
  }
  return files;
}

FindPath SweepFiles::finder(std::string setting) {
  return [this, setting = std::move(setting)](const std::string& path) {
    return paths_.find(setting, path);
  };
}

}  // namespace vcp::cli
