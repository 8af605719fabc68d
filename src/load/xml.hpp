// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <boost/algorithm/string/replace.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "vcp/base/text/plain_text.hpp"

namespace vcp::load {

/// Returns any bytes as one line of XML text, for an element or an attribute in double quotes.
[[nodiscard]] inline std::string xml_text(std::string_view text) {
  // XML has no way to write the last two characters.
  constexpr auto kEscapes =
      std::to_array<std::pair<std::string_view, std::string_view>>({{"&", "&amp;"},
                                                                    {"<", "&lt;"},
                                                                    {">", "&gt;"},
                                                                    {"\"", "&quot;"},
                                                                    {"\xef\xbf\xbe", "\\ufffe"},
                                                                    {"\xef\xbf\xbf", "\\uffff"}});
  std::string escaped = plain_text(text);
  for (const auto& [from, to] : kEscapes) boost::replace_all(escaped, from, to);
  return escaped;
}

}  // namespace vcp::load
