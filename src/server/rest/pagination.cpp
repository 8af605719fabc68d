// SPDX-License-Identifier: Apache-2.0
#include "pagination.hpp"

#include <algorithm>

#include "responses.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Request;
using http::Response;

Parsed<std::string> Cursor::parse(std::string_view text) {
  std::optional<std::string> position = from_hex(text);
  if (!position || position->empty()) return std::unexpected("is not a valid cursor");
  return std::move(*position);
}

Result<Page> page_of(const Query& query) {
  Page page;
  VCP_TRY_ASSIGN(page.limit, query.get(kLimit));
  VCP_TRY_ASSIGN(page.cursor, query.get(kCursor));
  return page;
}

Response list_response(const Request& request, std::string items,
                       const std::optional<std::string>& next) {
  const std::optional<std::string> cursor = next ? std::optional(to_hex(*next)) : std::nullopt;
  std::string body;
  json::Writer writer(body);
  writer.begin_object().key("items").raw(items).member("next_cursor", cursor).end_object();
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
