// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string_view>

namespace vcp {

/// Our programs send this as `User-Agent`, followed by their release.
inline constexpr std::string_view kUserAgentPrefix = "ambient-vcp/";

inline constexpr std::size_t kMaxReleaseBytes = 32;

/// Returns the release in a `User-Agent` of ours, or an empty view. A proxy may have added further
/// words. The result has only the characters of a semantic version.
[[nodiscard]] constexpr std::string_view release_in_user_agent(std::string_view header) {
  constexpr std::string_view kAllowed =
      "0123456789.+-abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  if (!header.starts_with(kUserAgentPrefix)) return {};
  header.remove_prefix(kUserAgentPrefix.size());
  const std::string_view release = header.substr(0, header.find(' '));
  const bool is_valid = release.size() <= kMaxReleaseBytes &&
                        release.find_first_not_of(kAllowed) == std::string_view::npos;
  return is_valid ? release : std::string_view();
}

}  // namespace vcp
