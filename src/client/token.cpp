// SPDX-License-Identifier: Apache-2.0
#include "vcp/client/token.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"

namespace vcp::client {

namespace {

constexpr std::size_t kMaxFileBytes = 64 << 10;

constexpr std::string_view kTokenPrefix = "vcpca_";
constexpr std::size_t kFingerprintDigits = 2 * sizeof(Digest::bytes);
constexpr std::size_t kSecretOffset = kTokenPrefix.size() + kFingerprintDigits + 1;
constexpr std::size_t kCheckDigits = 8;

/// Removes the next word from `text` and returns it.
std::string_view next_word(std::string_view& text) {
  constexpr std::string_view kBetween = " \t\r\n\"'";
  text.remove_prefix(std::min(text.find_first_not_of(kBetween), text.size()));
  const std::string_view word = text.substr(0, text.find_first_of(kBetween));
  text.remove_prefix(word.size());
  return word;
}

std::unexpected<Error> bad_token(std::string_view what) {
  return fail(Code::invalid, "the token is " + std::string(what) +
                                 "; copy it again, all of it and without line breaks");
}

/// Looks only at the last part of the path, since a setting may have been made absolute.
bool is_token_instead_of_file(const std::filesystem::path& path) {
  constexpr std::size_t kShortestToken = 36;
  const std::string word = find_token(path.filename().native());
  std::error_code ignored;
  return (word.starts_with("vcp_") || word.starts_with(kTokenPrefix)) &&
         word.size() >= kShortestToken && !word.contains('.') &&
         !std::filesystem::exists(path, ignored);
}

}  // namespace

std::string to_text(const Token& token) {
  if (!token.authority) return token.secret;
  const std::string text = std::string(kTokenPrefix) + token.authority->hex() + '_' + token.secret;
  return text + '_' + sha256(text).hex().substr(0, kCheckDigits);
}

Result<Token> parse_token(std::string_view text) {
  if (!text.starts_with(kTokenPrefix)) return Token{.secret = std::string(text)};
  const std::size_t end = text.rfind('_');
  if (end <= kSecretOffset || text.size() - end - 1 != kCheckDigits) return bad_token("cut off");
  Digest authority;
  const bool is_hex =
      read_lower_hex(text.substr(kTokenPrefix.size(), kFingerprintDigits), authority.bytes);
  Token token{.secret = std::string(text.substr(kSecretOffset, end - kSecretOffset)),
              .authority = authority};
  if (!is_hex || !equal_constant_time(to_text(token), text)) return bad_token("cut off or damaged");
  return token;
}

std::string find_token(std::string_view text) {
  std::string converted;
  std::string_view rest = as_utf8(text, converted);
  std::string_view word = next_word(rest);
  if (word == "Bearer") word = next_word(rest);
  return std::string(word);
}

Result<std::string> read_token_file(const std::string& path) {
  if (is_token_instead_of_file(path)) {
    return fail(Code::invalid,
                "this is a token and not a file: save it in a file, and give that file's name");
  }
  constexpr const char* kRemedy = ". Save a token there, such as one from `vcp tokens create`";
  Result<std::string> text = read_text_file(path, kMaxFileBytes);
  std::error_code error;
  if (!text && !std::filesystem::exists(path, error) && !error) text.error().message += kRemedy;
  VCP_TRY(text);
  std::string token = find_token(*text);
  if (token.empty()) return fail(Code::invalid, path + ": contains no token" + kRemedy);
  if (const Result<Token> parsed = parse_token(token); !parsed) {
    return fail(Code::invalid, path + ": " + parsed.error().message);
  }
  return token;
}

}  // namespace vcp::client
