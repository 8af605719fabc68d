// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/kept_log.hpp"

#include <algorithm>
#include <utility>

#include "vcp/base/check.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/utf8_text.hpp"

namespace vcp {
namespace {

/// Space for the "bytes omitted" line, including the largest possible count and two newlines.
constexpr std::size_t kCutLineBytes = 48;

}  // namespace

std::string_view LogBuffer::append(std::string_view bytes) {
  const std::string_view first = bytes.substr(0, start_limit_ - start_.size());
  start_ += first;
  bytes.remove_prefix(first.size());

  const std::size_t skipped = bytes.size() - std::min(bytes.size(), end_limit_);
  omitted_ += skipped;
  end_ += bytes.substr(skipped);
  // Trimming only at twice the limit moves each byte at most once, however small the writes are.
  if (end_.size() / 2 > end_limit_) trim_end();
  return first;
}

KeptLog LogBuffer::take() && {
  trim_end();
  if (omitted_ == 0) return {.text = std::move(start_) + end_};
  const std::string_view start = without_partial_end(start_);
  const std::string_view end = without_partial_start(end_);
  return {.text = std::string(start).append(end),
          .cut_at = start.size(),
          .omitted = omitted_ + (start_.size() - start.size()) + (end_.size() - end.size())};
}

void LogBuffer::trim_end() {
  if (end_.size() <= end_limit_) return;
  omitted_ += end_.size() - end_limit_;
  end_.erase(0, end_.size() - end_limit_);
}

KeptLog as_text(KeptLog log, std::size_t limit) {
  const std::string_view text = log.text;
  VCP_CHECK(log.cut_at <= text.size());
  if (log.omitted == 0 && text.size() <= limit && is_utf8(text)) return log;

  const std::size_t middle = log.omitted == 0 ? utf8_prefix(text, limit / 2).size() : log.cut_at;
  const std::string_view after = text.substr(middle);
  const std::size_t end_needs = valid_utf8(utf8_suffix(after, limit)).size();
  const std::string_view start =
      utf8_prefix(text.substr(0, middle), std::max(limit / 2, limit - end_needs));

  KeptLog kept{.text = valid_utf8(start)};
  const std::string_view end = utf8_suffix(after, limit - kept.text.size());
  kept.omitted = log.omitted + (text.size() - start.size() - end.size());
  if (kept.omitted > 0) kept.cut_at = kept.text.size();
  kept.text += valid_utf8(end);
  return kept;
}

std::string with_cut_shown(const KeptLog& log, std::size_t limit) {
  if (log.omitted == 0) return log.text;
  std::string shown = log.text.substr(0, log.cut_at);
  const std::string_view after = std::string_view(log.text).substr(shown.size());
  const std::string_view end =
      utf8_suffix(after, limit - std::min(limit, shown.size() + kCutLineBytes));
  if (!shown.empty() && !shown.ends_with('\n')) shown += '\n';
  shown += "[... " + std::to_string(log.omitted + (after.size() - end.size()));
  return shown.append(" bytes omitted ...]\n").append(end);
}

}  // namespace vcp
