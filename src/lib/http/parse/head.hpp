// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

#include "vcp/base/check.hpp"
#include "vcp/http/message.hpp"

namespace vcp::http {

/// Method names in the order of Method, without `other`.
inline constexpr std::array<std::string_view, 6> kMethodNames = {"GET", "HEAD",   "POST",
                                                                 "PUT", "DELETE", "OPTIONS"};
static_assert(static_cast<Method>(kMethodNames.size()) == Method::other);

[[nodiscard]] inline Method method_named(std::string_view name) {
  return static_cast<Method>(std::ranges::find(kMethodNames, name) - kMethodNames.begin());
}

/// A byte range within a head. Uses an offset because the buffer may move during parsing.
struct Slice {
  std::uint32_t offset = 0;
  std::uint32_t size = 0;

  [[nodiscard]] static Slice of(std::string_view part, std::string_view head) {
    if (part.empty()) return {};
    VCP_CHECK(part.data() >= head.data() && part.data() + part.size() <= head.data() + head.size());
    return {.offset = static_cast<std::uint32_t>(part.data() - head.data()),
            .size = static_cast<std::uint32_t>(part.size())};
  }

  [[nodiscard]] std::string_view in(std::string_view head) const {
    return head.substr(offset, size);
  }
};

/// A parsed request head. Strings are stored as slices of the raw bytes.
struct Head {
  struct Field {
    Slice name;
    Slice value;
  };

  Method method = Method::other;
  bool http11 = true;
  Slice method_text;
  Slice path;
  Slice query;
  std::vector<Field> fields;
  unsigned hosts = 0;    ///< number of Host fields
  unsigned lengths = 0;  ///< number of Content-Length fields
  unsigned codings = 0;  ///< number of Transfer-Encoding fields
  bool chunked = false;
  bool expects_continue = false;
  bool complete = false;

  /// Resets the head but keeps its allocated memory.
  void clear() {
    std::vector<Field> kept = std::move(fields);
    kept.clear();
    *this = Head{};
    fields = std::move(kept);
  }
};

}  // namespace vcp::http
