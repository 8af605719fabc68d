// SPDX-License-Identifier: Apache-2.0
// Reads any text as the query of a task list, as the cursor and the body of a retry, as the
// file name of a download, and as the release in a User-Agent.
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>

#include "rest/responses.hpp"
#include "retries/routes/request.hpp"
#include "retries/steps/progress.hpp"
#include "tasks/routes/filter.hpp"
#include "vcp/base/text/user_agent.hpp"

namespace {

/// Returns the cursor as the coordinator would write it after reading it.
std::optional<std::string> rewrite_cursor(std::string_view cursor) {
  vcp::server::RetryProgress progress{vcp::Time()};
  if (!progress.continue_at(cursor)) return std::nullopt;
  progress.pause();
  return progress.cursor();
}

void check_cursor(std::string_view text) {
  const auto cursor = rewrite_cursor(text);
  if (cursor && rewrite_cursor(*cursor) != cursor) std::abort();
}

}  // namespace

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

  for (const std::string_view start :
       {"", R"({"suspect":true,)", R"({"indexes":)", R"({"causes":)"}) {
    const auto asked = rest::read_retry_request(std::string(start).append(text).append("}"));
    if (!asked && asked.error().code != Code::invalid) std::abort();
  }

  check_cursor(text);
  // A valid id lets the fuzzer reach the cursors that are accepted.
  check_cursor(std::string(text).insert(size / 2, ".0194f3a2-0000-7000-8000-000000000000."));

  http::Response response;
  rest::mark_as_attachment(response, text);
  const std::string_view header = response.headers.front().second;
  const auto is_printable = [](char c) { return c >= ' ' && c <= '~'; };
  if (!std::ranges::all_of(header, is_printable) || std::ranges::count(header, '"') > 2)
    std::abort();

  const std::string agent = std::string(kUserAgentPrefix).append(text);
  const std::string_view release = release_in_user_agent(agent);
  if (release.size() > kMaxReleaseBytes || !std::ranges::all_of(release, is_printable))
    std::abort();
  return 0;
}
