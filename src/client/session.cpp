// SPDX-License-Identifier: Apache-2.0
#include "vcp/client/session.hpp"

#include <algorithm>
#include <thread>
#include <utility>

#include "transport/resumption.hpp"
#include "vcp/base/cause.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/backoff.hpp"
#include "vcp/client/blocking.hpp"
#include "vcp/client/token.hpp"
#include "vcp/client/url.hpp"

namespace vcp::client {

namespace {

constexpr std::size_t kLargestPage = 1000;
constexpr int kMaxResumptions = 5;

/// Returns the retry policy. With several servers, retries are more numerous and more frequent: a
/// failover may take ten seconds, and the new leader should be found soon afterwards.
Retries retries_for(std::size_t servers, int attempts) {
  if (servers == 1) return {.attempts = attempts};
  return {.attempts = 4 * attempts, .longest_wait = std::chrono::seconds(2)};
}

/// Returns whether the same request may succeed later.
bool is_worth_waiting(const Error& error) {
  return is_transient(error.code) || cause_of(error) == Cause::request_in_progress;
}

}  // namespace

Result<std::unique_ptr<Session>> Session::open(const SessionOptions& options) {
  VCP_TRY_ASSIGN(auto servers, parse_urls(options.server));
  const Retries retries = retries_for(servers.size(), options.attempts);
  VCP_TRY_ASSIGN(const Token token, parse_token(options.token));
  std::unique_ptr<Session> session(new Session());
  session->authority_ = options.authority ? options.authority : token.authority;
  VCP_TRY_ASSIGN(auto http, Http::open(session->io_, std::move(servers), options.ca_file,
                                       session->authority_));
  session->http_ = std::move(http);
  session->api_ =
      std::make_unique<Api>(session->io_, *session->http_, token.secret, session->random_, retries);
  return session;
}

Result<Response> Session::call(const Request& request, const Sink* sink) {
  bool sink_began = false;
  const Sink noting = [&sink_began, sink](std::string_view part) {
    sink_began = true;
    return (*sink)(part);
  };
  Backoff backoff(random_, std::chrono::seconds(1), std::chrono::seconds(5));
  while (true) {
    auto response = wait_for(io_, sink ? api_->call(request, noting) : api_->call(request));
    const bool wait = !response && on_wait_ && !sink_began && is_worth_waiting(response.error());
    if (!wait) {
      if (std::exchange(outage_start_, std::nullopt)) on_wait_(nullptr);
      return response;
    }
    const auto now = std::chrono::steady_clock::now();
    if (!outage_start_) {
      outage_start_ = now;
      on_wait_(&response.error());
    }
    if (outage_limit_ && now - *outage_start_ >= *outage_limit_) return response;
    std::this_thread::sleep_for(backoff.next());
  }
}

Result<std::string> Session::body_of(Request request) {
  request.max_body_bytes = kMaxBodyBytes;
  VCP_TRY_ASSIGN(auto response, call(request));
  return std::move(response.body);
}

Result<std::string> Session::get(std::string target, std::chrono::seconds timeout) {
  return body_of({.target = std::move(target), .timeout = timeout});
}

Result<std::string> Session::get_at_root(std::string target) {
  return body_of({.target = std::move(target), .at_root = true, .timeout = kTimeout});
}

Result<std::string> Session::post(std::string target, std::string_view body,
                                  std::string_view content_type, std::chrono::seconds timeout) {
  const std::string key = make_idempotency_key(random_);
  return body_of({.verb = Verb::post,
                  .target = std::move(target),
                  .body = body,
                  .content_type = content_type,
                  .idempotency_key = key,
                  .timeout = timeout});
}

Result<std::string> Session::put(std::string target, std::string_view body,
                                 std::string_view content_type) {
  return body_of({.verb = Verb::put,
                  .target = std::move(target),
                  .body = body,
                  .content_type = content_type,
                  .timeout = kTimeout});
}

Result<> Session::remove(std::string target, std::chrono::seconds timeout) {
  VCP_TRY(call({.verb = Verb::del, .target = std::move(target), .timeout = timeout}));
  return {};
}

Result<> Session::download(std::string target, const Sink& sink, std::chrono::seconds timeout,
                           std::uint64_t max_bytes) {
  const Request request{
      .target = std::move(target), .timeout = timeout, .max_body_bytes = max_bytes};
  if (http_->server_count() > 1) return download_resuming(request, sink);
  VCP_TRY(call(request, &sink));
  return {};
}

Result<> Session::download_resuming(Request request, const Sink& sink) {
  Response head;
  request.head = &head;
  Resumption resumption(sink);
  bool is_resumable = false;
  const Sink take = [&](std::string_view part) {
    // An event stream differs on every request, so its reader must resume it instead.
    if (head.content_type.starts_with("text/event-stream")) return sink(part);
    Result<> taken = resumption.take(part);
    is_resumable = taken.has_value();
    return taken;
  };
  for (int resumed = 0;; ++resumed) {
    is_resumable = false;
    auto response = call(request, &take);
    if (response) return resumption.finish();
    if (!is_resumable || !is_transient(response.error().code) || resumed == kMaxResumptions) {
      return std::unexpected(std::move(response.error()));
    }
    resumption.restart();
  }
}

Result<std::vector<std::string>> Session::list(std::string target, std::size_t limit) {
  VCP_TRY_ASSIGN(Listing listing, list_with_cursor(std::move(target), limit));
  return std::move(listing.items);
}

Result<Session::Listing> Session::list_with_cursor(std::string target, std::size_t limit) {
  std::vector<std::string> items;
  std::string cursor;
  target += target.contains('?') ? '&' : '?';
  do {
    std::size_t page_size = std::min(limit - items.size(), kLargestPage);
    const std::string position = cursor.empty() ? "" : "&cursor=" + percent_encode(cursor);
    VCP_TRY_ASSIGN(auto body, get(target + "limit=" + std::to_string(page_size) + position));
    json::Document document;
    VCP_TRY_ASSIGN(auto page, document.parse(body, 2 * json::Document::kMaxDepth));
    auto page_items = page.find("items");
    if (!page_items) return fail(Code::malformed, "the server's response is not a list");
    for (const auto& [name, item] : *page_items) items.emplace_back(item.source());
    auto next = page.find("next_cursor");
    auto text = next ? next->as_string() : std::nullopt;
    cursor = text.value_or("");
  } while (!cursor.empty() && items.size() < limit);
  return Listing{.items = std::move(items), .next_cursor = std::move(cursor)};
}

}  // namespace vcp::client
