// SPDX-License-Identifier: Apache-2.0
#include "live_log.hpp"

#include "vcp/base/kept_log.hpp"
#include "vcp/base/text/utf8_text.hpp"

namespace vcp::node {

bool LiveLog::append(std::string_view part) {
  const MutexLock lock(mutex_);
  const bool first = text_.empty();
  text_ += part;
  return first;
}

bool LiveLog::empty() const {
  const MutexLock lock(mutex_);
  return text_.empty();
}

std::string LiveLog::after(std::uint64_t from, std::size_t max) const {
  const MutexLock lock(mutex_);
  // Followers get only the prefix that the result's log will keep, wherever it is truncated.
  const std::string_view start = utf8_prefix(text_, kKeptLogBytes / 2);
  if (from >= start.size()) return {};
  return std::string(without_partial_end(start.substr(from, max)));
}

}  // namespace vcp::node
