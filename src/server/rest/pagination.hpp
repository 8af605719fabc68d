// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "parameter.hpp"

namespace vcp::rest {

/// The opaque position in a list that a Pager encoded.
struct Cursor {
  [[nodiscard]] static Parsed<std::string> parse(std::string_view text);
  [[nodiscard]] static Schema schema() { return Schema::string(); }
};

inline constexpr Parameter kLimit{
    "limit", param::Integer{.least = 1, .greatest = 1'000, .fallback = 100},
    "The maximum number of items per page. A page may also end at 4 MiB, so it can have fewer "
    "items and still be followed by another."};
inline constexpr Parameter kCursor{"cursor", Cursor{}, "The `next_cursor` of the previous page."};

/// A page of a list ends once it reaches this size, even if it has fewer items than its limit.
inline constexpr std::size_t kPageBytes = 4 << 20;

inline constexpr std::string_view kInvalidCursor = "is not a valid cursor";

/// Returns the error for a cursor that the list cannot have issued.
[[nodiscard]] std::unexpected<Error> bad_cursor(std::string_view complaint = kInvalidCursor);

/// The requested page of a list.
struct Page {
  std::size_t limit = 0;                   ///< the maximum number of items
  std::optional<std::string> cursor = {};  ///< the position at which the previous page ended

  /// Parses the cursor of a list whose positions are ids in text form.
  template <class Id>
  [[nodiscard]] Result<std::optional<Id>> id(std::string_view complaint = kInvalidCursor) const {
    const std::optional<Id> parsed = cursor.and_then(Id::parse);
    if (cursor && !parsed) return bad_cursor(complaint);
    return parsed;
  }
};

[[nodiscard]] Result<Page> page_of(const Query& query);

/// Builds one page of a list. Offer it one item more than its limit, so that it can tell whether
/// another page follows:
///
///   for (const auto& job : jobs) {
///     if (pager.end_if_full()) break;
///     pager.add(render(job), job.id.to_string());
///   }
class Pager {
 public:
  static constexpr std::size_t kAnySize = SIZE_MAX;  ///< for pages that end only at their limit

  explicit Pager(std::size_t limit, std::size_t bytes = kPageBytes)
      : room_(limit), max_bytes_(bytes) {}

  [[nodiscard]] bool is_full() const { return room_ == 0 || items_.size() >= max_bytes_; }

  /// Returns whether the page is full. If so, the next page follows the last item's position.
  [[nodiscard]] bool end_if_full();

  /// Adds an item in JSON. `commit` is the last one that changed the item.
  void add(std::string_view item, std::string_view position, std::uint64_t commit = 0);

  /// States that another page follows, whose Page::cursor is `position`.
  void continue_at(std::string_view position) { next_ = position; }

  /// Returns the commit that must be durable before the page is sent.
  [[nodiscard]] std::uint64_t commit() const { return commit_; }

  /// Returns `items`, `next_cursor`, and a Link header if another page follows.
  [[nodiscard]] http::Response response(const http::Request& request) const;

 private:
  std::size_t room_;
  std::size_t max_bytes_;
  std::string items_ = "[";
  std::string last_;
  std::optional<std::string> next_;
  std::uint64_t commit_ = 0;
};

/// Returns the schema of one page of a list. `items` names the schema of its items.
[[nodiscard]] Schema list_schema(std::string_view items, std::string_view help = {});

}  // namespace vcp::rest
