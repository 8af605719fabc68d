// SPDX-License-Identifier: Apache-2.0
#include "connection.hpp"

#include <algorithm>
#include <array>
#include <boost/asio/defer.hpp>
#include <boost/asio/this_coro.hpp>

#include "access_log.hpp"
#include "parse/ascii.hpp"
#include "parse/conditions.hpp"
#include "parse/field_rules.hpp"
#include "problem.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/text/append.hpp"

namespace vcp::http {
namespace {

/// Time allowed for a client to read a refusal that was sent while it was still sending its body.
constexpr std::int64_t kLingerMs = 5'000;
constexpr std::size_t kHeadRoom = 2 * 1024;
constexpr std::size_t kKeptBodyBytes = 64 * 1024;

constexpr std::string_view kUseHttps =
    "this port expects TLS, so use https instead of plain HTTP. Check the URL: is it https://?";

}  // namespace

Connection::Connection(std::shared_ptr<Context> context, std::unique_ptr<Transport> transport,
                       int descriptor, Peer peer, bool over_limit)
    : context_(std::move(context)),
      peer_(std::move(peer)),
      over_limit_(over_limit),
      transport_(std::move(transport)),
      watch_(descriptor, context_->options.certificate != nullptr),
      input_(*transport_, watch_, context_->options),
      output_(*transport_, watch_, context_->options),
      connection_id_(context_->request_ids.next_connection()),
      head_deadline_ms_(steady_ms() + context_->options.header_timeout.count()) {
  request_.peer = peer_.text;
  request_.abandoned = watch_.abandoned();
  watch_.read_deadline = head_deadline_ms_;
  context_->sweeper->join(watch_);
}

Connection::~Connection() { context_->sweeper->leave(watch_); }

Async<void> Connection::run() {
  watch_.idle = true;  // no request has arrived yet, so draining may close the connection
  const IoResult handshake_result = co_await transport_->handshake();
  watch_.idle = false;
  if (std::get<0>(handshake_result) == kPlainHttp) {
    refuse_head(400, kUseHttps);
    co_await close();
  }
  if (std::get<0>(handshake_result)) co_return;
  const Executor executor = co_await asio::this_coro::executor;
  bool open = true;
  while (open) {
    switch (handle_buffered()) {
      case Next::read:
        open = output_.try_flush();
        if (!open) open = co_await output_.flush();
        if (open) open = begin_read();
        if (open) {
          // Asio attempts a read immediately, which wastes a system call right after a response.
          // By the time the other connections have run, the next request has often arrived.
          co_await asio::defer(executor, use_async);
          const IoResult got = co_await transport_->read_some(input_.buffer.space());
          open = end_read(got);
        }
        break;
      case Next::flush:
        open = co_await output_.flush();
        break;
      case Next::handle_slow:
        co_await handle_slow();
        break;
      case Next::close:
        open = false;
        break;
    }
  }
  co_await close();
}

/// Handles as many buffered requests as possible without waiting.
Connection::Next Connection::handle_buffered() {
  while (keep_alive_) {
    if (output_.size() >= Output::kFlushBytes) return Next::flush;
    switch (input_.parser.parse_head(input_.buffer.view())) {
      case RequestParser::State::more:
        return Next::read;
      case RequestParser::State::refused:
        refuse_head(input_.parser.refusal().status, input_.parser.refusal().detail);
        return Next::close;
      case RequestParser::State::done:
        break;
    }
    begin_request();
    if (!try_handle_now()) return Next::handle_slow;
  }
  return Next::close;
}

/// Prepares to read a request head, or more of one. Returns false if the connection must close.
bool Connection::begin_read() {
  const bool between = input_.buffer.view().empty();
  const ServerOptions& options = context_->options;
  if (between && requests_ > 0) {
    head_deadline_ms_ = 0;
    watch_.read_deadline = steady_ms() + options.idle_timeout.count();
  } else {
    if (head_deadline_ms_ == 0) head_deadline_ms_ = steady_ms() + options.header_timeout.count();
    watch_.read_deadline = head_deadline_ms_;
  }
  watch_.idle = between;
  if (between && context_->draining) return false;
  input_.buffer.reserve(input_.buffer.view().size() + kHeadRoom);
  return true;
}

/// Handles the result of reading part of a head. Returns false if the connection must close.
bool Connection::end_read(const IoResult& got) {
  const bool between = watch_.idle.exchange(false);
  watch_.read_deadline = Watch::kNever;
  const auto& [error, bytes] = got;
  if (watch_.expired && !between)
    refuse_head(408, "timed out while waiting for the request header");
  if (error || watch_.expired) return false;
  input_.buffer.commit(bytes);
  return true;
}

void Connection::begin_request() {
  head_deadline_ms_ = 0;
  started_ = std::chrono::steady_clock::now();
  ++requests_;
  responded_ = false;
  input_.begin_body();
  output_.begin_request();
  describe_request();
  keep_alive_ = input_.parser.keep_alive();
  if (const char* const why = refusal_reason()) {
    admission_ = {.refusal = problem(Error{.code = Code::unavailable, .message = why})};
    keep_alive_ = false;
    return;
  }
  if (context_->options.unavailable) {
    if (auto why = context_->options.unavailable(request_.path)) {
      common_fields_.clear();
      admission_ = {
          .refusal = problem(Error{.code = Code::unavailable, .message = std::move(*why)}),
          .expected = true};
      return;
    }
  }
  const Head& head = input_.parser.head();
  admission_ =
      admit(*context_, peer_, head, input_.parser.content_length(), request_, common_fields_);
  if (admission_.route != nullptr) input_.parser.limit_body(body_limit(*admission_.route));
}

/// Returns the reason why requests are being refused, or null if they are accepted.
const char* Connection::refusal_reason() const {
  if (context_->draining) return "the server is shutting down";
  return over_limit_ ? "too many connections" : nullptr;
}

void Connection::describe_request() {
  input_.parser.describe(input_.buffer.view(), request_);
  request_.body = {};
  const std::string_view given_id = request_.header("X-Request-Id");
  if (is_valid_request_id(given_id)) {
    request_id_ = given_id;
  } else {
    request_id_.clear();
    append(request_id_, connection_id_, Numeral(requests_));
  }
  request_.request_id = request_id_;
  const std::string_view traceparent = request_.header("traceparent");
  request_.traceparent = is_valid_traceparent(traceparent) ? traceparent : std::string_view{};
}

/// Tries to finish the request without waiting. Returns true on success.
bool Connection::try_handle_now() {
  if (admission_.refusal) return refuse_now();
  const auto* reply = std::get_if<Reply>(&admission_.route->handler);
  const std::optional<std::string_view> body = input_.whole_body();
  if (reply == nullptr || !body || is_conditional_write()) return false;
  if (admission_.route->body_limit > 0) request_.body = *body;
  respond(call_reply(*reply));
  end_request();
  return true;
}

/// Returns true for a modifying request that has preconditions.
bool Connection::is_conditional_write() const {
  return request_.method != Method::get && request_.method != Method::head &&
         is_conditional(request_);
}

/// Returns true for streams and for long polls, which request their wait time in the query.
bool Connection::is_long_running() const {
  const Route& route = *admission_.route;
  return std::holds_alternative<Stream>(route.handler) ||
         (route.long_poll && !request_.query.empty());
}

bool Connection::refuse_now() {
  if (!input_.is_skippable()) {
    keep_alive_ = false;
    lingers_ = true;
  }
  respond(std::move(*admission_.refusal));
  responded_ = true;
  if (keep_alive_ && !input_.whole_body()) return false;
  if (keep_alive_) end_request();
  return true;
}

/// Responds to input that is not a valid request, and marks the connection for closing.
void Connection::refuse_head(unsigned status, std::string_view detail) {
  started_ = std::chrono::steady_clock::now();
  request_.method = Method::other;
  request_.path = request_.request_id = request_.traceparent = {};
  request_.headers.clear();
  request_id_.clear();
  common_fields_.clear();
  admission_ = {};
  keep_alive_ = false;
  lingers_ = true;
  Response response = refusal(status, detail);
  add_instance(response, "*");  // without a valid request, there is no path to report
  respond(std::move(response));
}

void Connection::respond(Response response) {
  const Route* route = admission_.route;
  if (route != nullptr) apply_conditions(request_, route->etag, response);
  add_instance(response, request_.path);
  if (context_->draining) keep_alive_ = false;
  const Framing framing{.kind = Framing::Kind::length, .length = response.body.size()};
  append_head(output_.buffer(), response, framing, head_context());
  if (request_.method != Method::head && has_body(response.status)) {
    output_.append_body(std::move(response.body));
  }
  observe(response.status);
}

HeadContext Connection::head_context() {
  return {.date = context_->sweeper->wall_seconds(),
          .request_id = request_id_,
          .extra = common_fields_,
          .keep_alive = keep_alive_,
          .announce_keep_alive = keep_alive_ && !input_.parser.head().http11};
}

void Connection::observe(unsigned status) {
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - started_;
  if (context_->observe) {
    context_->observe({.route = admission_.route, .status = status, .seconds = took.count()});
  }
  const std::string_view method = input_.parser.head().method_text.in(input_.buffer.view());
  if (!admission_.expected) log_access(request_, method, admission_.route, status, took.count());
}

void Connection::end_request() {
  input_.end_request();
  if (body_.capacity() > kKeptBodyBytes) std::string().swap(body_);
}

Response Connection::call_reply(const Reply& reply) {
  try {
    return to_response(reply(request_));
  } catch (const std::exception& error) {
    return handler_threw(error.what());
  }
}

Response Connection::handler_threw(std::string_view what) {
  log_exception(request_, what);
  return problem(Error{.code = Code::internal, .message = "an unexpected error occurred"});
}

/// Closes the connection so that the client still receives the last response. Closing a socket with
/// unread input resets the connection, which can discard data that was already sent.
Async<void> Connection::close() {
  const bool sent = co_await output_.flush();
  if (!sent) co_return;
  const std::int64_t linger_ms =
      std::min<std::int64_t>(kLingerMs, context_->options.idle_timeout.count());
  watch_.write_deadline = steady_ms() + linger_ms;
  co_await transport_->end_sending();
  std::array<char, 4096> scrap;
  while (lingers_) {
    const IoResult got = co_await transport_->discard_some(asio::buffer(scrap));
    if (std::get<0>(got)) break;
  }
}

}  // namespace vcp::http
