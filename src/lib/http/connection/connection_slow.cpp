// SPDX-License-Identifier: Apache-2.0
// The slow path of a connection: requests that wait for a body, a handler or a stream.
#include "access_log.hpp"
#include "connection.hpp"
#include "parse/conditions.hpp"
#include "problem.hpp"
#include "vcp/base/try.hpp"

namespace vcp::http {

/// Finishes a request that could not be handled without waiting.
Async<void> Connection::handle_slow() {
  if (!responded_ && is_conditional_write()) {
    admission_.refusal = co_await check_write_conditions();
    if (admission_.refusal && refuse_now()) co_return;
  }
  std::optional<Result<OpenRequests::Slot>> slot;
  if (!responded_ && is_long_running()) {
    slot.emplace(context_->open_requests.enter(request_.principal));
    if (!*slot) {
      admission_.refusal = problem(slot->error());
      if (refuse_now()) co_return;
    }
  }
  if (!responded_) {
    if (const auto* handler = std::get_if<Stream>(&admission_.route->handler)) {
      co_await stream(*handler);
      co_return;
    }
    send_continue();
  }
  const std::optional<std::string_view> whole = input_.whole_body();
  if (whole) {
    request_.body = *whole;
  } else {
    Result<> collected = co_await collect_body();
    if (!collected) {
      keep_alive_ = false;
      lingers_ = true;
      if (!responded_ && collected.error().code != Code::io) respond(problem(collected.error()));
      co_return;
    }
  }
  if (!responded_) {
    const Route& route = *admission_.route;
    if (route.body_limit == 0) request_.body = {};
    auto refusal = whole ? std::nullopt : check_principal(*context_, peer_, route, request_);
    if (refusal) {
      respond(std::move(*refusal));
    } else if (const auto* reply = std::get_if<Reply>(&route.handler)) {
      respond(call_reply(*reply));
    } else {
      bool sent = output_.try_flush();
      if (!sent) sent = co_await output_.flush();
      keep_alive_ = keep_alive_ && sent;
      if (is_long_running()) watch_.begin_long_poll();
      Result<Response> handled;
      try {
        handled = co_await std::get<Call>(route.handler)(request_);
      } catch (const std::exception& error) {
        handled = handler_threw(error.what());
      }
      if (is_long_running()) {
        output_.skip(watch_.end_long_poll());
        // The token may have expired or been revoked meanwhile.
        refusal = check_principal(*context_, peer_, route, request_);
      }
      respond(refusal ? std::move(*refusal) : to_response(std::move(handled)));
    }
  }
  end_request();
}

/// Returns the refusal for a modifying request whose preconditions fail, or nullopt if they hold.
Async<std::optional<Response>> Connection::check_write_conditions() {
  std::string what;
  try {
    const bool may = co_await preconditions_hold(*context_, request_);
    if (may) co_return std::nullopt;
    co_return precondition_failed();
  } catch (const std::exception& error) {
    what = error.what();
  }
  co_return handler_threw(what);
}

/// Queues "100 Continue" for the next flush if the client is waiting for it.
void Connection::send_continue() {
  const bool asks = input_.parser.head().expects_continue;
  if (!asks || input_.body_done() || input_.whole_body()) return;
  output_.buffer() += "HTTP/1.1 100 Continue\r\n\r\n";
}

/// Reads the whole body into one buffer. Flushes first, so that earlier responses are not delayed.
Async<Result<>> Connection::collect_body() {
  body_.clear();
  const bool sent = co_await output_.flush();
  if (!sent) co_return fail(Code::io, "the client has disconnected");
  for (;;) {
    VCP_CO_TRY_ASSIGN(std::string_view piece, co_await input_.next_piece());
    if (piece.empty()) break;
    if (!responded_) body_ += piece;
  }
  request_.body = body_;
  co_return Result<>{};
}

Async<void> Connection::stream(const Stream& handler) {
  send_continue();
  const bool ready = co_await output_.flush();
  if (!ready || transport_->open_duplex()) {
    keep_alive_ = false;
    lingers_ = true;
    respond(problem(Error{.code = Code::unavailable, .message = "too many open files"}));
    co_return;
  }
  const HeadContext head = head_context();
  StreamExchange exchange(request_, input_, output_, watch_, head, input_.parser.head().http11);
  bool threw = false;
  try {
    co_await handler(exchange);
  } catch (const std::exception& error) {
    log_exception(request_, error.what());
    threw = true;
  }
  keep_alive_ = co_await exchange.finish(threw);
  observe(exchange.status());
  responded_ = true;
  if (keep_alive_ && !input_.whole_body()) {
    Result<> rest = co_await collect_body();
    keep_alive_ = rest.has_value();
  }
  if (!keep_alive_) {
    lingers_ = !input_.body_done();
    co_return;
  }
  end_request();
}

}  // namespace vcp::http
