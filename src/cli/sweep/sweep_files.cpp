// SPDX-License-Identifier: Apache-2.0
#include "sweep_files.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

#include "tasks/scripts/packages.hpp"
#include "tasks/scripts/script_modules.hpp"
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
    script_varies_ = varies(first) && is_module_name(pattern.module);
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
  VCP_TRY_ASSIGN(const auto modules, add_script_modules(pattern, packages_, shared_));
  announce_script_modules(modules);
  script_modules_.insert(modules.begin(), modules.end());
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
  }
  VCP_TRY_ASSIGN(auto modules, add_script_modules(task, packages_, files));
  const auto is_shared = [this](const std::string& path) { return shared_paths_.contains(path); };
  std::erase_if(files, [&](const LocalFile& file) { return is_shared(file.path); });
  std::erase_if(modules, [&](const std::string& path) {
    return is_shared(path) || !script_modules_.insert(path).second;
  });
  announce_script_modules(modules);
  return files;
}

Result<> SweepFiles::share_packages(const std::string& interpreter, Submission& pattern) {
  if (packages_.empty()) return {};
  std::vector<std::string> requirements = packages_;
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
    // A file that the user gives to this task replaces the module beside the script.
    if (script_modules_.contains(file.path)) {
      std::erase_if(files.sent, [&file](const SentFile& each) { return each.path == file.path; });
    }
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
