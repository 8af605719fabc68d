// SPDX-License-Identifier: Apache-2.0
#include "print.hpp"

#include <iostream>
#include <nlohmann/json.hpp>

#include "base/files/output_file.hpp"
#include "base/json/exact.hpp"
#include "base/output/warning.hpp"
#include "responses.hpp"
#include "vcp/base/system/output.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

/// Wraps items in the API's list format: `{"items": […], "next_cursor": null}`.
std::string listing_json(const Session::Listing& listing) {
  Json list = Json::array();
  for (const std::string& item : listing.items) list.push_back(raw_json(item));
  const Json cursor = listing.next_cursor.empty() ? Json() : Json(listing.next_cursor);
  return to_text({{"items", std::move(list)}, {"next_cursor", cursor}}) + "\n";
}

Result<Exit> print_listing(const Session::Listing& listing, bool has_more,
                           const ListArguments& arguments, Columns columns) {
  VCP_TRY_ASSIGN(const std::string text,
                 arguments.json ? listing_json(listing) : table_of(listing.items, columns));
  VCP_TRY(print(text));
  if (has_more) {
    const std::string remedy =
        arguments.limit < ListArguments::kMaxLimit
            ? "raise --limit, up to " + std::to_string(ListArguments::kMaxLimit)
            : "use a filter, or the REST API";
    print_warning("the list stops after entry " + std::to_string(listing.items.size()) +
                  "; to see more, " + remedy);
  }
  return Exit::success;
}

}  // namespace

Result<Exit> print(std::string_view text) {
  VCP_TRY(finish_output(std::cout));
  OutputFile output("-");  // Unlike a stream, this reports why a write failed.
  return to_exit(output.write(text));
}

Result<Exit> save(Session& session, std::string target, const std::string& path) {
  OutputFile file(path);
  auto done = session.download(std::move(target),
                               [&file](std::string_view part) { return file.write(part); });
  if (done) done = file.finish();
  return to_exit(std::move(done));
}

std::string query_of(const std::vector<std::pair<std::string, std::string>>& filters) {
  std::string query;
  for (const auto& [name, value] : filters) {
    if (value.empty()) continue;
    query += (query.empty() ? "?" : "&") + name + "=" + client::percent_encode(value);
  }
  return query;
}

Result<Exit> print_list(Session& session, const std::string& target, const ListArguments& arguments,
                        Columns columns) {
  VCP_TRY_ASSIGN(const auto listing, session.list_with_cursor(target, arguments.limit));
  return print_listing(listing, !listing.next_cursor.empty(), arguments, columns);
}

Result<Exit> print_items(std::vector<std::string> items, const ListArguments& arguments,
                         Columns columns) {
  const bool has_more = items.size() > arguments.limit;
  if (has_more) items.resize(arguments.limit);
  return print_listing({.items = std::move(items), .next_cursor = {}}, has_more, arguments,
                       columns);
}

Result<Exit> print_object(const Result<std::string>& response, bool as_json,
                          std::string_view left_out) {
  VCP_TRY(response);
  if (as_json) return print(*response + "\n");
  json::Document document;
  VCP_TRY_ASSIGN(auto object, read(document, *response));
  return print(describe(object, left_out).render());
}

Result<Exit> print_member(const Result<std::string>& response, std::string_view member,
                          bool as_json) {
  if (!response || as_json) return print_object(response, as_json);
  VCP_TRY_ASSIGN(const std::string text, string_member(response, member));
  auto printed = print(text + "\n");
  // The resource has been created regardless, so the user needs its id.
  if (!printed && member.ends_with("_id")) printed.error().message += "; its id is " + text;
  return printed;
}

Result<Exit> to_exit(Result<> done) {
  VCP_TRY(done);
  return Exit::success;
}

}  // namespace vcp::cli
