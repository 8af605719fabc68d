// SPDX-License-Identifier: Apache-2.0
#include "vcp/client/token.hpp"

#include <algorithm>

#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"

namespace vcp::client {

namespace {

constexpr std::size_t kMaxFileBytes = 64 << 10;

/// Removes the next word from `text` and returns it.
std::string_view next_word(std::string_view& text) {
  constexpr std::string_view kBetween = " \t\r\n\"'";
  text.remove_prefix(std::min(text.find_first_not_of(kBetween), text.size()));
  const std::string_view word = text.substr(0, text.find_first_of(kBetween));
  text.remove_prefix(word.size());
  return word;
}

}  // namespace

std::string find_token(std::string_view text) {
  std::string converted;
  std::string_view rest = as_utf8(text, converted);
  std::string_view word = next_word(rest);
  if (word == "Bearer") word = next_word(rest);
  return std::string(word);
}

Result<std::string> read_token_file(const std::string& path) {
  VCP_TRY_ASSIGN(const std::string text, read_text_file(path, kMaxFileBytes));
  std::string token = find_token(text);
  if (token.empty()) return fail(Code::invalid, path + ": contains no token");
  return token;
}

}  // namespace vcp::client
