// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/text/utf8_text.hpp"

#include <algorithm>
#include <bit>

#include "vcp/base/text/utf8.hpp"

namespace vcp {
namespace {

constexpr std::size_t kMaxContinuationBytes = 3;

/// The first character of a byte string.
struct FirstCharacter {
  explicit FirstCharacter(std::string_view bytes) {
    const std::size_t length = utf8_sequence(bytes);
    size = std::max<std::size_t>(length, 1);
    text = length == 0 ? "\xEF\xBF\xBD" : bytes.substr(0, length);
  }

  std::size_t size = 0;   ///< The number of input bytes it occupies.
  std::string_view text;  ///< The character, or U+FFFD if it is malformed.
};

/// Returns 0 for ASCII, 1 for a continuation byte, and otherwise the length of the character.
std::size_t leading_ones(char byte) {
  return static_cast<std::size_t>(std::countl_one(static_cast<unsigned char>(byte)));
}

}  // namespace

std::string valid_utf8(std::string_view bytes) {
  std::string text;
  text.reserve(bytes.size());
  while (!bytes.empty()) {
    const FirstCharacter first(bytes);
    text += first.text;
    bytes.remove_prefix(first.size);
  }
  return text;
}

std::string_view utf8_prefix(std::string_view bytes, std::size_t limit) {
  std::size_t end = 0;
  while (end < bytes.size()) {
    const FirstCharacter next(bytes.substr(end));
    if (next.text.size() > limit) break;
    limit -= next.text.size();
    end += next.size;
  }
  return bytes.substr(0, end);
}

std::string_view utf8_suffix(std::string_view bytes, std::size_t limit) {
  // No character shrinks, so only the last `limit` bytes can be part of the result.
  if (bytes.size() > limit) bytes = without_partial_start(bytes.substr(bytes.size() - limit));
  for (std::size_t size = valid_utf8(bytes).size(); size > limit;) {
    const FirstCharacter first(bytes);
    size -= first.text.size();
    bytes.remove_prefix(first.size);
  }
  return bytes;
}

std::string_view without_partial_end(std::string_view bytes) {
  for (std::size_t back = 1; back <= std::min(kMaxContinuationBytes, bytes.size()); ++back) {
    const std::size_t length = leading_ones(bytes[bytes.size() - back]);
    if (length == 1) continue;
    const bool is_partial = length > back && length <= kMaxContinuationBytes + 1;
    return is_partial ? bytes.substr(0, bytes.size() - back) : bytes;
  }
  return bytes;
}

std::string_view without_partial_start(std::string_view bytes) {
  for (std::size_t i = 0; i < kMaxContinuationBytes; ++i) {
    if (bytes.empty() || leading_ones(bytes.front()) != 1) break;
    bytes.remove_prefix(1);
  }
  return bytes;
}

}  // namespace vcp
