// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <string>
#include <string_view>

namespace vcp::cli {

/// Longer names cannot be paths, and would make the result much larger than the source.
inline constexpr std::size_t kMaxDottedName = 255;

inline bool is_in_dotted_name(unsigned char c) {
  return std::isalnum(c) != 0 || c == '_' || c == '.' || c >= 0x80;
}

inline bool is_dotted_name(std::string_view token) {
  return !token.empty() && token.size() <= kMaxDottedName &&
         std::ranges::all_of(token, is_in_dotted_name);
}

/// Splits Python into dotted names, strings, ends of statements and single other characters.
class PythonTokens {
 public:
  explicit PythonTokens(std::string_view source) : rest_(source) {}

  /// Returns the next token, or "" at the end.
  std::string_view next() {
    while (!rest_.empty()) {
      const std::string_view token = rest_.substr(0, length());
      rest_.remove_prefix(token.size());
      const char first = token.front();
      if (first == '(') ++depth_;
      if (first == ')' && depth_ > 0) --depth_;
      if (first == '\n' ? depth_ == 0 : !std::string_view(" \t\r\f#\\(").contains(first)) {
        return token;
      }
    }
    return {};
  }

  /// Returns the text after the last token.
  [[nodiscard]] std::string_view rest() const { return rest_; }

  /// Returns the number of round brackets that are open. They are not tokens until they close.
  [[nodiscard]] std::size_t depth() const { return depth_; }

 private:
  [[nodiscard]] std::size_t length() const {
    if (rest_.starts_with('#')) return rest_.find('\n');
    if (rest_.starts_with('\\')) return rest_.starts_with("\\\r\n") ? 3 : 2;
    if (rest_.starts_with('"') || rest_.starts_with('\'')) return string_length();
    const auto name = std::ranges::find_if_not(rest_, is_in_dotted_name) - rest_.begin();
    return std::max<std::size_t>(static_cast<std::size_t>(name), 1);
  }

  [[nodiscard]] std::size_t string_length() const {
    const bool is_long = rest_.starts_with(std::string(3, rest_.front()));
    const std::string_view quotes = rest_.substr(0, is_long ? 3 : 1);
    std::size_t end = quotes.size();
    while (end < rest_.size() && !rest_.substr(end).starts_with(quotes)) {
      end += rest_[end] == '\\' ? 2U : 1U;
    }
    return end + quotes.size();
  }

  std::string_view rest_;
  std::size_t depth_ = 0;
};

}  // namespace vcp::cli
