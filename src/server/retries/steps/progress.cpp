// SPDX-License-Identifier: Apache-2.0
#include "progress.hpp"

#include <algorithm>

#include "vcp/base/text/number.hpp"

namespace vcp::server {

bool RetryProgress::continue_at(std::string_view cursor) {
  const std::size_t first = cursor.find('.');
  const std::size_t last = cursor.rfind('.');
  const auto began = parse_number<Duration::rep>(cursor.substr(0, first));
  const auto set = model::SetId::parse(cursor.substr(first + 1, last - first - 1));
  const auto index = parse_number<std::uint32_t>(cursor.substr(last + 1));
  if (!began || !set || !index) return false;
  is_continued_ = true;
  began_ = std::min(Time(Duration(*began)), began_);  // The clock may have been set back.
  stop_at(*set, *index);
  return true;
}

std::string RetryProgress::cursor() const {
  if (!is_paused_) return {};
  return std::to_string(began_.time_since_epoch().count()) + '.' + set_.to_string() + '.' +
         std::to_string(index_);
}

}  // namespace vcp::server
