// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "parameter.hpp"

namespace vcp::rest {

/// The opaque position in a list that `list_response` encoded.
struct Cursor {
  [[nodiscard]] static Parsed<std::string> parse(std::string_view text);
  [[nodiscard]] static Schema schema() { return Schema::string(); }
};

inline constexpr Parameter kLimit{
    "limit", param::Integer{.least = 1, .greatest = 1'000, .fallback = 100},
    "The maximum number of items per page. A page also ends at 4 MiB, so it can have fewer items "
    "and still be followed by another."};
inline constexpr Parameter kCursor{"cursor", Cursor{}, "The `next_cursor` of the previous page."};

/// A page of a list ends once it reaches this size, even if it has fewer items than its limit.
inline constexpr std::size_t kPageBytes = 4 << 20;

/// The requested page of a list.
struct Page {
  std::size_t limit = 0;                   ///< the maximum number of items
  std::optional<std::string> cursor = {};  ///< the `next` value of the previous page
};

[[nodiscard]] Result<Page> page_of(const Query& query);

/// Returns one page of a list: `items`, `next_cursor`, and a Link header if more pages follow.
/// `next` is encoded as an opaque cursor, which `page_of` decodes.
[[nodiscard]] http::Response list_response(const http::Request& request, std::string items,
                                           const std::optional<std::string>& next);

/// Returns the schema of one page of a list. `items` names the schema of its items.
[[nodiscard]] Schema list_schema(std::string_view items, std::string_view help = {});

}  // namespace vcp::rest
