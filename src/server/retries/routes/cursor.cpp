// SPDX-License-Identifier: Apache-2.0
#include "cursor.hpp"

#include <algorithm>
#include <string_view>

#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

Result<RetryProgress> RetryProgress::read(const Query& query, Time now) {
  RetryProgress progress;
  progress.began_ = now;
  VCP_TRY_ASSIGN(progress.may_pause_, query.get(kPartialRetry));
  VCP_TRY_ASSIGN(const auto given, query.get(kRetryCursor));
  if (!given) return progress;

  const std::string_view text = *given;
  const std::size_t first = text.find('.');
  const std::size_t last = text.rfind('.');
  const auto began = parse_number<Duration::rep>(text.substr(0, first));
  const auto set = model::SetId::parse(text.substr(first + 1, last - first - 1));
  const auto index = parse_number<std::uint32_t>(text.substr(last + 1));
  if (!began || !set || !index) return bad_cursor("is not a cursor from a retry");
  progress.is_continued_ = true;
  progress.began_ = std::min(Time(Duration(*began)), now);  // The clock may have been set back.
  progress.stop_at(*set, *index);
  return progress;
}

std::string RetryProgress::cursor() const {
  return to_hex(std::to_string(began_.time_since_epoch().count()) + '.' + set_.to_string() + '.' +
                std::to_string(index_));
}

}  // namespace vcp::rest
