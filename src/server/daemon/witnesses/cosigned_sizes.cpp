// SPDX-License-Identifier: Apache-2.0
#include "cosigned_sizes.hpp"

#include <algorithm>
#include <utility>

#include "daemon/identity/data_directory.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"

namespace vcp::daemon {

CosignedSizes::CosignedSizes(std::filesystem::path path, std::string log_name,
                             std::span<const WitnessAddress> witnesses)
    : path_(std::move(path)), known_{.log_name = std::move(log_name)} {
  for (const WitnessAddress& witness : witnesses) {
    known_.lines.push_back({.key = witness.key.to_string()});
  }
  if (witnesses.empty()) return;
  if (const Result<> loaded = load(); !loaded) {
    spdlog::warn("cannot tell whether a witness forgot the log while this server was down: {}",
                 loaded.error().message);
  }
}

std::uint64_t CosignedSizes::get(std::size_t witness) const {
  const MutexLock lock(mutex_);
  return known_.lines[witness].size;
}

void CosignedSizes::set(std::size_t witness, std::uint64_t size) {
  const MutexLock lock(mutex_);
  if (std::exchange(known_.lines[witness].size, size) == size && !has_write_failed_) return;
  const Result<> written = replace_file(path_, to_text(known_));
  if (!written && !has_write_failed_) {
    spdlog::warn("cannot record what the witnesses have cosigned: {}", written.error().message);
  }
  has_write_failed_ = !written;
}

Result<> CosignedSizes::load() {
  VCP_TRY_ASSIGN(const auto content, read_short_file(path_));
  if (!content) return {};
  const Result<Witnessed> saved = parse_witnessed(*content);
  if (!saved) return fail(Code::corrupt, path_.string() + " is damaged");
  const MutexLock lock(mutex_);
  if (saved->log_name != known_.log_name) return {};
  for (Witnessed::Line& line : known_.lines) {
    const auto found = std::ranges::find(saved->lines, line.key, &Witnessed::Line::key);
    if (found != saved->lines.end()) line.size = found->size;
  }
  return {};
}

}  // namespace vcp::daemon
