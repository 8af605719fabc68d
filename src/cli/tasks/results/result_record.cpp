// SPDX-License-Identifier: Apache-2.0
#include "result_record.hpp"

#include <algorithm>

#include "vcp/base/file_list.hpp"
#include "vcp/base/json.hpp"

namespace vcp::cli {

ResultRecord parse_result_record(std::string_view text) {
  constexpr std::size_t kMaxLineBytes = 16 << 10;
  ResultRecord record;
  json::Document document;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    const auto entry = document.parse(line.substr(0, kMaxLineBytes));
    const auto member = [&entry](std::string_view name) {
      return entry ? entry->string_at(name) : "";
    };
    const std::string path = member("path");
    const auto content = Digest::parse(member("sha256"));
    if (content && result_path_flaw(path).empty()) {
      record.files[path].insert(*content);
    } else {
      record.is_damaged = true;
    }
  }
  return record;
}

std::string result_record_line(const std::string& path, const Digest& content) {
  std::string line;
  json::Writer(line)
      .begin_object()
      .member("path", path)
      .member("sha256", content.text())
      .end_object();
  return line + '\n';
}

std::string_view result_path_flaw(std::string_view path) {
  const std::size_t slash = path.find('/');
  if (slash == 0 || slash == std::string_view::npos) return path_problem(path);
  const std::string_view flaw = path_problem(path.substr(0, slash));
  return flaw.empty() ? path_problem(path.substr(slash + 1)) : flaw;
}

}  // namespace vcp::cli
