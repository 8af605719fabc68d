// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/file_list.hpp"

#include <algorithm>

#include "vcp/base/json.hpp"
#include "vcp/base/text/encoding.hpp"

namespace vcp {
namespace {

constexpr std::size_t kMaxPath = 1'024;
constexpr std::size_t kMaxName = 255;

}  // namespace

std::string_view path_problem(std::string_view path) {
  if (path.empty()) return "is empty";
  if (path.size() > kMaxPath) return "has more than 1024 bytes";
  if (path.front() == '/') return "is absolute: remove the leading slash";
  if (!is_utf8(path)) return "is not UTF-8";
  if (path.contains('\0')) return "contains NUL";
  while (true) {
    const std::size_t end = std::min(path.find('/'), path.size());
    const std::string_view name = path.substr(0, end);
    if (name == "..") return "leaves its folder";
    if (name.empty() || name == ".") return "has a component that is empty or '.'";
    if (name.size() > kMaxName) return "has a component of more than 255 bytes";
    if (end == path.size()) return {};
    path.remove_prefix(end + 1);
  }
}

void FileHasher::update(std::string_view bytes) {
  while (!bytes.empty() && !done()) {
    const std::string_view part = bytes.substr(0, files_[next_].size - hashed_);
    hash_.update(part);
    hashed_ += part.size();
    bytes.remove_prefix(part.size());
    end_files();
  }
}

/// Finishes the current file if it is complete, along with any empty files that follow it.
void FileHasher::end_files() {
  for (; !done() && hashed_ == files_[next_].size; ++next_) {
    files_[next_].sha256 = std::exchange(hash_, Sha256()).finish();
    hashed_ = 0;
  }
}

std::string to_json(std::span<const ListedFile> files) {
  std::string text;
  json::Writer writer(text);
  writer.begin_array();
  for (const ListedFile& file : files) {
    writer.begin_object()
        .member("path", file.path)
        .member("sha256", file.sha256.to_string())
        .member("size", file.size)
        .end_object();
  }
  writer.end_array();
  return text;
}

}  // namespace vcp
