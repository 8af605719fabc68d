// SPDX-License-Identifier: Apache-2.0
#include "pagination.hpp"

#include <algorithm>

#include "responses.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/append.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Request;
using http::Response;

Parsed<std::string> Cursor::parse(std::string_view text) {
  std::optional<std::string> position = from_hex(text);
  if (!position || position->empty()) return std::unexpected(std::string(kInvalidCursor));
  return std::move(*position);
}

std::unexpected<Error> bad_cursor(std::string_view complaint) {
  return fail_field("?cursor", std::string(complaint));
}

Result<Page> page_of(const Query& query) {
  Page page;
  VCP_TRY_ASSIGN(page.limit, query.get(kLimit));
  VCP_TRY_ASSIGN(page.cursor, query.get(kCursor));
  return page;
}

bool Pager::end_if_full() {
  if (is_full()) continue_at(last_);
  return is_full();
}

void Pager::add(std::string_view item, std::string_view position, std::uint64_t commit) {
  if (items_.size() > 1) items_ += ',';
  items_ += item;
  last_ = position;
  commit_ = std::max(commit_, commit);
  --room_;
}

Response Pager::response(const Request& request) const {
  const std::optional<std::string> cursor = next_ ? std::optional(to_hex(*next_)) : std::nullopt;
  std::string body;
  append(body, R"({"items":)", items_, R"(],"next_cursor":)",
         cursor ? json::quote(*cursor) : "null", '}');
  Response response = json_response(std::move(body));
  if (cursor) {
    std::string link = "<" + std::string(request.path) + "?";
    // Copy the other parameters exactly as they were sent.
    std::string_view rest = request.query;
    while (!rest.empty()) {
      const std::string_view piece = rest.substr(0, rest.find('&'));
      rest.remove_prefix(std::min(rest.size(), piece.size() + 1));
      if (!piece.empty() && !piece.starts_with("cursor=")) link.append(piece).push_back('&');
    }
    link += "cursor=" + *cursor + ">; rel=\"next\"";
    response.headers.emplace_back("Link", std::move(link));
  }
  return response;
}

Schema list_schema(std::string_view items, std::string_view help) {
  return Schema::object()
      .help(help)
      .required("items", Schema::array(Schema::named(items)))
      .required("next_cursor", Schema::named("NextCursor"));
}

}  // namespace vcp::rest
