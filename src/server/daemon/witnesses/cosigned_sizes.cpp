// SPDX-License-Identifier: Apache-2.0
#include "cosigned_sizes.hpp"

#include <algorithm>
#include <optional>
#include <sstream>
#include <string_view>
#include <utility>

#include "daemon/identity/data_directory.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"

namespace vcp::daemon {

CosignedSizes::CosignedSizes(std::filesystem::path path, std::string log_name,
                             std::span<const WitnessAddress> witnesses)
    : path_(std::move(path)), log_name_(std::move(log_name)) {
  for (const WitnessAddress& witness : witnesses)
    lines_.push_back({.key = witness.key.to_string()});
  if (lines_.empty()) return;
  if (const Result<> loaded = load(); !loaded) {
    spdlog::warn("cannot tell whether a witness forgot the log while this server was down: {}",
                 loaded.error().message);
  }
}

std::uint64_t CosignedSizes::get(std::size_t witness) const {
  const std::scoped_lock lock(mutex_);
  return lines_[witness].size;
}

void CosignedSizes::set(std::size_t witness, std::uint64_t size) {
  const std::scoped_lock lock(mutex_);
  if (std::exchange(lines_[witness].size, size) == size && !has_write_failed_) return;
  std::string text = log_name_ + '\n';
  for (const Line& line : lines_) text += line.key + ' ' + std::to_string(line.size) + '\n';
  const Result<> written = replace_file(path_, text);
  if (!written && !has_write_failed_) {
    spdlog::warn("cannot record what the witnesses have cosigned: {}", written.error().message);
  }
  has_write_failed_ = !written;
}

Result<> CosignedSizes::load() {
  VCP_TRY_ASSIGN(const auto content, read_short_file(path_));
  if (!content) return {};
  std::istringstream input(*content);
  std::string log_name;
  std::getline(input, log_name);
  std::vector<Line> saved;
  for (std::string text; std::getline(input, text);) {
    const std::size_t space = text.find(' ');
    const std::optional<std::uint64_t> size =
        space == std::string::npos ? std::nullopt
                                   : parse_tree_size(std::string_view(text).substr(space + 1));
    if (!size) return fail(Code::corrupt, path_.string() + " is damaged");
    saved.push_back({.key = text.substr(0, space), .size = *size});
  }
  if (saved.empty()) return fail(Code::corrupt, path_.string() + " is damaged");
  if (log_name != log_name_) return {};
  for (Line& line : lines_) {
    const auto found = std::ranges::find(saved, line.key, &Line::key);
    if (found != saved.end()) line.size = found->size;
  }
  return {};
}

}  // namespace vcp::daemon
