// SPDX-License-Identifier: Apache-2.0
#include "resumption.hpp"

#include <utility>

namespace vcp::client {

namespace {

std::unexpected<Error> content_changed() {
  return fail(
      Code::conflict,
      "the download was interrupted and cannot be resumed, because the coordinator now sends "
      "different content; start it again");
}

}  // namespace

Result<> Resumption::take(std::string_view part) {
  while (skipped_ < delivered_.size() && !part.empty()) {
    const Chunk& known = delivered_[skipped_];
    const std::string_view repeated = part.substr(0, known.size - size_);
    add(repeated);
    part.remove_prefix(repeated.size());
    if (size_ < known.size) break;
    if (end_chunk().digest != known.digest) return content_changed();
    ++skipped_;
  }
  if (part.empty()) return {};
  add(part);
  return sink_(part);
}

void Resumption::restart() {
  const Chunk last = end_chunk();
  if (skipped_ == delivered_.size() && last.size > 0) delivered_.push_back(last);
  skipped_ = 0;
}

Result<> Resumption::finish() const {
  if (skipped_ < delivered_.size()) return content_changed();
  return {};
}

void Resumption::add(std::string_view part) {
  hash_.update(part);
  size_ += part.size();
}

Resumption::Chunk Resumption::end_chunk() {
  return {.size = std::exchange(size_, 0), .digest = std::exchange(hash_, Sha256()).finish()};
}

}  // namespace vcp::client
