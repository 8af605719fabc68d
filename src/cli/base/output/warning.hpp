// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <iostream>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/text/plain_text.hpp"

namespace vcp::cli {

/// Writes a warning to standard error as one line. The text may contain names from other machines.
inline void print_warning(std::string_view text) {
  std::cerr << "vcp: warning: " << plain_text(text) << '\n';
}

/// Warns that a key, a proof or a result rests on a development key. Each command says it once.
inline void warn_of_development_key() {
  static std::once_flag once;
  std::call_once(once, [] {
    print_warning(
        "unsafe development key: anyone can forge its proofs. For real use, make a key with vcp "
        "circuits setup --ptau and vcp circuits contribute");
  });
}

/// Formats sorted names for a message: "'a', 'b'". After ten names, it ends like "and 5 more".
[[nodiscard]] inline std::string list_names(std::vector<std::string> names) {
  constexpr std::size_t kMaxListed = 10;
  std::ranges::sort(names);
  std::string text;
  for (std::size_t i = 0; i < std::min(names.size(), kMaxListed); ++i) {
    text += (i == 0 ? "'" : ", '") + names[i] + "'";
  }
  if (names.size() <= kMaxListed) return text;
  return text + " and " + std::to_string(names.size() - kMaxListed) + " more";
}

}  // namespace vcp::cli
