// SPDX-License-Identifier: Apache-2.0
#include "event_stream.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/this_coro.hpp>
#include <utility>

#include "vcp/base/json.hpp"
#include "vcp/base/text/number.hpp"

namespace vcp::rest {

namespace {

Async<void> watch_closing(Async<void> closing, std::shared_ptr<StreamWakeup> wake) {
  co_await std::move(closing);
  wake->closing = true;
  wake->signal.set();
}

}  // namespace

Result<std::optional<std::uint64_t>> last_event_id(const http::Request& request) {
  constexpr std::string_view kHeader = "Last-Event-ID";
  if (!request.has_header(kHeader)) return std::nullopt;
  if (const auto id = parse_number(request.header(kHeader))) return id;
  return fail_field(std::string(kHeader), "is not a valid event id");
}

Async<bool> start_events(http::Exchange& exchange, std::shared_ptr<StreamWakeup> wake,
                         std::optional<std::uint64_t> after) {
  http::Response head{.status = 200, .content_type = "text/event-stream", .body = {}};
  head.headers.emplace_back("Cache-Control", "no-store");
  head.headers.emplace_back("X-Accel-Buffering", "no");  // tell proxies not to buffer events
  if (after) head.headers.emplace_back("Last-Event-ID", std::to_string(*after));
  const Result<> started = co_await exchange.start(std::move(head), std::nullopt);
  if (!started) co_return false;
  const Executor executor = co_await asio::this_coro::executor;
  asio::co_spawn(executor, watch_closing(exchange.closing(), std::move(wake)), asio::detached);
  co_return true;
}

void append_block(std::string& out, std::string_view name, std::string_view data) {
  out.append("event: ").append(name).append("\ndata: ").append(data).append("\n\n");
}

std::string dropped_event(std::string_view reason) {
  std::string data;
  json::Writer(data).begin_object().member("reason", reason).end_object();
  std::string text;
  append_block(text, "dropped", data);
  return text;
}

}  // namespace vcp::rest
