// SPDX-License-Identifier: Apache-2.0
#include "path_set.hpp"

#include <utf8proc.h>

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <memory>
#include <utility>

namespace vcp::rest {
namespace {

/// Returns a key that is equal for paths which some file system treats as the same.
std::string folded(std::string_view path) {
  utf8proc_uint8_t* mapped = nullptr;
  const auto options =
      static_cast<utf8proc_option_t>(UTF8PROC_STABLE | UTF8PROC_COMPOSE | UTF8PROC_CASEFOLD);
  const utf8proc_ssize_t length =
      utf8proc_map(reinterpret_cast<const utf8proc_uint8_t*>(path.data()),
                   static_cast<utf8proc_ssize_t>(path.size()), &mapped, options);
  const std::unique_ptr<utf8proc_uint8_t, decltype(&std::free)> owner(mapped, &std::free);
  if (length < 0) return std::string(path);
  return {reinterpret_cast<const char*>(mapped), static_cast<std::size_t>(length)};
}

/// A path in its original spelling and its key in the set. Both have the same number of components.
struct SpelledPath {
  std::string_view key;
  std::string_view path;
};

std::string_view take_name(std::string_view& rest, char separator) {
  const std::string_view name = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(name.size() + 1, rest.size()));
  return name;
}

/// Returns the file or folder of `known` that `added` collides with, or nothing.
std::string_view find_clash(SpelledPath added, SpelledPath known) {
  const std::string_view whole = known.path;
  while (take_name(added.key, '\0') == take_name(known.key, '\0')) {
    const std::size_t begin = whole.size() - known.path.size();
    const std::string_view name = take_name(known.path, '/');
    const bool is_same = take_name(added.path, '/') == name;
    if (!is_same || added.path.empty() || known.path.empty()) {
      return whole.substr(0, begin + name.size());
    }
  }
  return {};
}

}  // namespace

std::string PathSet::add(std::string_view path) {
  std::string key = folded(path);
  std::ranges::replace(key, '/', '\0');
  // Checking the two neighbours is enough: no other path shares more folders with the new one.
  const auto next = paths_.lower_bound(key);
  const auto first = next == paths_.begin() ? next : std::prev(next);
  const auto last = next == paths_.end() ? next : std::next(next);
  for (auto known = first; known != last; ++known) {
    const std::string_view clash =
        find_clash({.key = key, .path = path}, {.key = known->first, .path = known->second});
    if (!clash.empty()) return std::string(clash);
  }
  paths_.emplace_hint(next, std::move(key), path);
  return {};
}

}  // namespace vcp::rest
