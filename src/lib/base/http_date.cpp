// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/http_date.hpp"

#include <locale.h>
#include <time.h>

#include <array>

namespace vcp {
namespace {

/// Returns a locale with English day and month names, regardless of the system's language.
locale_t english() {
  static const locale_t locale = ::newlocale(LC_ALL_MASK, "C", nullptr);
  return locale;
}

}  // namespace

std::string to_http_date(std::chrono::sys_seconds time) {
  const time_t seconds = time.time_since_epoch().count();
  tm parts{};
  ::gmtime_r(&seconds, &parts);
  std::array<char, 64> text{};
  const std::size_t size =
      ::strftime_l(text.data(), text.size(), "%a, %d %b %Y %H:%M:%S GMT", &parts, english());
  return {text.data(), size};
}

std::optional<std::chrono::sys_seconds> parse_http_date(std::string_view text) {
  const std::string whole(text);
  for (const char* form :
       {"%a, %d %b %Y %H:%M:%S GMT", "%A, %d-%b-%y %H:%M:%S GMT", "%a %b %d %H:%M:%S %Y"}) {
    tm parts{};
    const char* const end = ::strptime_l(whole.c_str(), form, &parts, english());
    if (end == whole.c_str() + whole.size()) {
      return std::chrono::sys_seconds(std::chrono::seconds(::timegm(&parts)));
    }
  }
  return std::nullopt;
}

}  // namespace vcp
