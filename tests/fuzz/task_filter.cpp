// SPDX-License-Identifier: Apache-2.0
// Reads any text as the query of a task list, and as the file name of a download.
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "rest/responses.hpp"
#include "tasks/routes/filter.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace vcp;
  const std::string_view text(reinterpret_cast<const char*>(data), size);

  const auto statuses = rest::kTaskStatus.parse(text);
  if (statuses && *statuses == server::TaskStatuses()) std::abort();

  http::Request request;
  request.query = text;
  const rest::QueryRules rules{.known = {"status", "tag", "updated_after", "name_contains"},
                               .repeatable = "tag"};
  const auto filter = rest::task_filter_of(rest::Query(request, rules));
  if (!filter && filter.error().code != Code::invalid) std::abort();

  http::Response response;
  rest::mark_as_attachment(response, text);
  const std::string_view header = response.headers.front().second;
  const auto is_printable = [](char c) { return c >= ' ' && c <= '~'; };
  if (!std::ranges::all_of(header, is_printable) || std::ranges::count(header, '"') > 2)
    std::abort();
  return 0;
}
