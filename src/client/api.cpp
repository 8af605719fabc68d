// SPDX-License-Identifier: Apache-2.0
#include "vcp/client/api.hpp"

#include <algorithm>
#include <array>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/basic_waitable_timer.hpp>
#include <span>

#include "transport/proxy.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/client/backoff.hpp"
#include "vcp/client/response.hpp"

namespace vcp::client {

namespace {

using Timer = asio::basic_waitable_timer<std::chrono::steady_clock,
                                         asio::wait_traits<std::chrono::steady_clock>, Executor>;

constexpr std::string_view kBasePath = "/api/v1";

/// Returns the error for a response that did not come from a coordinator.
Error foreign_response(const Url& server, const Response& response) {
  std::string message = server.origin() + " answered, but it is not a coordinator: ";
  if (response.status == 407) {
    return {.code = Code::invalid, .message = message + proxy_error_message(response.proxy, 407)};
  }
  message += describe(response);
  if (!response.proxy.empty()) message += " (" + std::string(response.proxy) + " is set)";
  return {.code = Code::unavailable, .message = std::move(message)};
}

/// Maps `malformed` and `invalid`, which are reserved for coordinator errors, to `unavailable`.
Error as_unreachable(Error error) {
  if (error.code == Code::malformed || error.code == Code::invalid) error.code = Code::unavailable;
  return error;
}

}  // namespace

/// The reason why an attempt failed.
struct Api::Failure {
  Error error;
  Source source = Source::other;
  std::optional<std::chrono::seconds> retry_after = {};

  static Failure of(const Url& server, Result<Response> response) {
    if (!response) return {.error = std::move(response.error())};
    const auto retry_after = response->retry_after;
    if (auto api_error = api_error_of(*response)) {
      return {.error = std::move(*api_error),
              .source = Source::coordinator,
              .retry_after = retry_after};
    }
    const bool is_outage = response->status == 404 || response->status >= 500;
    return {.error = foreign_response(server, *response),
            .source = is_outage ? Source::outage : Source::other,
            .retry_after = retry_after};
  }

  [[nodiscard]] bool is_api_error() const { return source == Source::coordinator; }
};

/// State that is shared by all attempts of one call.
struct Api::Progress {
  bool sink_began = false;
  bool sink_refused = false;
  bool unanswered = false;  ///< a server may have executed the request without responding
};

bool is_transient(Code code) {
  return code == Code::io || code == Code::timed_out || code == Code::rate_limited ||
         code == Code::unavailable;
}

Api::Api(asio::io_context& io, Http& http, std::string token, Random& random, Retries retries)
    : executor_(io.get_executor()),
      http_(http),
      token_(std::move(token)),
      random_(random),
      retries_(retries) {}

std::chrono::milliseconds Api::asked_pause() const {
  const auto left = retry_after_until_ - std::chrono::steady_clock::now();
  return std::max(std::chrono::ceil<std::chrono::milliseconds>(left),
                  std::chrono::milliseconds::zero());
}

std::chrono::milliseconds Api::coordinator_pause() const {
  const bool is_own = retry_after_source_ == Source::coordinator;
  return is_own ? asked_pause() : std::chrono::milliseconds::zero();
}

void Api::end_outage_pause() {
  if (retry_after_source_ == Source::outage) retry_after_until_ = {};
}

Async<Result<Response>> Api::call(Request request) {
  return call_with_retries(std::move(request), nullptr);
}

Async<Result<Response>> Api::call(Request request, const Sink& sink) {
  return call_with_retries(std::move(request), &sink);
}

Async<Result<Response>> Api::call_with_retries(Request request, const Sink* sink) {
  if (!request.at_root) request.target.insert(0, kBasePath);
  request.bearer = token_;
  Progress progress;
  const Sink watched = [&progress, sink](std::string_view part) {
    progress.sink_began = true;
    Result<> taken = (*sink)(part);
    progress.sink_refused = !taken;
    return taken;
  };
  const Sink* used_sink = nullptr;
  if (sink != nullptr) used_sink = &watched;

  Backoff backoff(random_, retries_.first_wait, retries_.longest_wait);
  for (int attempt = 1;; ++attempt) {
    auto response = co_await try_each_server(request, used_sink, progress);
    if (response) co_return std::move(*response);
    Failure& failure = response.error();
    auto retry_after = failure.retry_after;
    if (retry_after) {
      retry_after_until_ = std::chrono::steady_clock::now() + *retry_after;
      retry_after_source_ = failure.source;
    }
    // Some proxies ask for minutes when a restart takes only seconds.
    if (failure.source == Source::outage && retry_after > retries_.longest_retry_after) {
      retry_after.reset();
    }
    const bool again =
        attempt < retries_.attempts && is_transient(failure.error.code) && is_repeatable(request) &&
        !progress.sink_began &&
        retry_after.value_or(std::chrono::seconds(0)) <= retries_.longest_retry_after;
    if (!again) {
      Error error = std::move(failure.error);
      if (request.verb == Verb::del && error.code == Code::not_found && progress.unanswered) {
        error.message += "; an earlier attempt got no response, and may have deleted it";
      }
      const bool is_final = failure.is_api_error() || progress.sink_refused;
      co_return std::unexpected(is_final ? std::move(error) : as_unreachable(std::move(error)));
    }
    Timer timer(executor_, backoff.next(retry_after));
    co_await timer.async_wait(use_async);
  }
}

/// Tries each server in turn. If none of several servers serves the request, the error lists all
/// their failures and has no Retry-After: one server or its proxy must not delay the others.
Async<std::expected<Response, Api::Failure>> Api::try_each_server(const Request& request,
                                                                  const Sink* sink,
                                                                  Progress& progress) {
  const std::uint64_t closed = http_.times_closed();
  Failure combined{.error = {.code = Code::invalid, .message = {}}};
  for (std::size_t asked = 1;; ++asked) {
    const Url& server = http_.url();
    auto response = co_await send(request, sink);
    if (response && is_success(*response)) co_return std::move(*response);
    const bool served = response ? is_served(*response) : response.error().code == Code::too_large;
    Failure failure = Failure::of(server, std::move(response));
    if (served || http_.server_count() == 1 || progress.sink_began ||
        closed != http_.times_closed()) {
      co_return std::unexpected(std::move(failure));
    }
    progress.unanswered = progress.unanswered || !failure.is_api_error();
    if (is_transient(failure.error.code)) combined.error.code = Code::unavailable;
    if (asked > 1) combined.error.message += "; ";
    if (failure.is_api_error()) combined.error.message += server.origin() + ": ";
    combined.error.message += failure.error.message;
    if (asked == http_.server_count() || !is_repeatable(request)) {
      co_return std::unexpected(std::move(combined));
    }
  }
}

/// With several servers, a DELETE must be retried in order to reach the leader. Repeating it is
/// harmless, although the second attempt may get a 404.
bool Api::is_repeatable(const Request& request) const {
  return is_idempotent(request) || retries_.all_repeatable ||
         (request.verb == Verb::del && http_.server_count() > 1);
}

Async<Result<Response>> Api::send(const Request& request, const Sink* sink) {
  if (sink == nullptr) return http_.send(request);
  return http_.send(request, *sink);
}

std::string make_idempotency_key(Random& random) {
  std::array<std::byte, 16> bytes;
  random.fill(bytes);
  return to_hex({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

}  // namespace vcp::client
