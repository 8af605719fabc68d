// SPDX-License-Identifier: Apache-2.0
#include "passwords.hpp"

#include <algorithm>

#include "vcp/base/text/ascii.hpp"

namespace vcp {
namespace {

void replace_in(std::string& text, std::string_view old, std::string_view by) {
  for (std::size_t at = text.find(old); at != std::string::npos;
       at = text.find(old, at + by.size())) {
    text.replace(at, old.size(), by);
  }
}

}  // namespace

bool may_have_password(std::string_view text) {
  const std::string lower = lower_case(text);
  const std::size_t colon = lower.find(':');
  const std::size_t at = lower.rfind('@');
  const std::size_t scheme = lower.find("postgres");
  const std::size_t keyword = std::min(lower.find("password"), lower.find("pwd"));
  return (at != std::string::npos && (colon < at || scheme < at)) ||
         (scheme < colon && colon != std::string::npos) ||
         lower.find('=', keyword) != std::string::npos;
}

std::string without_password(std::string_view value) {
  if (!may_have_password(value)) return std::string(value);
  const std::size_t end = value.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789+");
  const bool has_scheme = end != std::string_view::npos && value.substr(end).starts_with("://");
  return std::string(has_scheme ? value.substr(0, end + 3) : "") + "***";
}

void hide_passwords(Error& error, const std::vector<std::string>& values) {
  for (const std::string& value : values) {
    if (may_have_password(value)) replace_in(error.message, value, without_password(value));
  }
}

void hide_passwords_in_arguments(Error& error, const std::vector<std::string>& arguments) {
  bool follows_password = false;
  for (const std::string& argument : arguments) {
    const bool is_flag = argument.starts_with("--");
    const std::size_t equals = is_flag ? argument.find('=') : std::string::npos;
    const std::string value = equals == std::string::npos ? argument : argument.substr(equals + 1);
    if (follows_password && !is_flag) {
      replace_in(error.message, "'" + value + "'", "'***'");
      if (value.starts_with('-')) replace_in(error.message, value, "***");
    }
    hide_passwords(error, {value});
    follows_password = may_have_password(value) || (follows_password && !is_flag);
  }
}

}  // namespace vcp
