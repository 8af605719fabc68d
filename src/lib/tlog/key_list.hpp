// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/result.hpp"

namespace vcp::log {

/// Parses one key per line, ignoring surrounding white space, empty lines and lines that begin with
/// "#". `kind` names the type of key in the error for an empty list.
template <class Key>
Result<std::vector<Key>> parse_key_list(std::string_view text, std::string_view kind) {
  constexpr std::string_view kBlanks = " \t\r";
  std::vector<Key> keys;
  for (std::size_t number = 1; !text.empty(); ++number) {
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    line = line.substr(0, line.find_last_not_of(kBlanks) + 1);
    line.remove_prefix(std::min(line.size(), line.find_first_not_of(kBlanks)));
    if (line.empty() || line.starts_with('#')) continue;
    Result<Key> key = Key::parse(line);
    if (!key) {
      return fail(Code::malformed, "line " + std::to_string(number) + ": " + key.error().message);
    }
    keys.push_back(std::move(*key));
  }
  if (keys.empty()) return fail(Code::malformed, "there is no " + std::string(kind));
  return keys;
}

}  // namespace vcp::log
