// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/text/text.hpp"

#include <boost/locale/utf.hpp>
#include <cstddef>
#include <iterator>

namespace vcp {
namespace {

namespace utf = boost::locale::utf;

constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";

enum class Utf16 { no, little_endian, big_endian };

/// Detects UTF-16 from its byte-order mark, or from the zero byte in its first character.
Utf16 utf16_of(std::string_view bytes) {
  if (bytes.size() < 2 || bytes.size() % 2 != 0) return Utf16::no;
  if (bytes.starts_with("\xFF\xFE") || (bytes[0] != 0 && bytes[1] == 0))
    return Utf16::little_endian;
  if (bytes.starts_with("\xFE\xFF") || (bytes[0] == 0 && bytes[1] != 0)) return Utf16::big_endian;
  return Utf16::no;
}

std::u16string units(std::string_view bytes, Utf16 order) {
  const std::size_t high = order == Utf16::little_endian ? 1 : 0;
  std::u16string units(bytes.size() / 2, u'\0');
  for (std::size_t i = 0; i < units.size(); ++i) {
    units[i] = static_cast<char16_t>(static_cast<unsigned char>(bytes[2 * i + high]) << 8 |
                                     static_cast<unsigned char>(bytes[2 * i + 1 - high]));
  }
  return units;
}

}  // namespace

std::string_view as_utf8(std::string_view bytes, std::string& converted) {
  if (bytes.starts_with(kUtf8Mark)) return bytes.substr(kUtf8Mark.size());
  const Utf16 order = utf16_of(bytes);
  if (order == Utf16::no) return bytes;
  const std::u16string text = units(bytes, order);
  converted.clear();
  auto next = text.begin() + (text.starts_with(u'\uFEFF') ? 1 : 0);
  while (next != text.end()) {
    const utf::code_point character = utf::utf_traits<char16_t>::decode(next, text.end());
    if (!utf::is_valid_codepoint(character)) return bytes;
    utf::utf_traits<char>::encode(character, std::back_inserter(converted));
  }
  return converted;
}

std::string_view foreign_encoding(std::string_view bytes) {
  if (bytes.starts_with(kUtf8Mark)) return "has a byte-order mark";
  return utf16_of(bytes) == Utf16::no ? "" : "is UTF-16";
}

}  // namespace vcp
