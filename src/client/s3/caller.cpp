// SPDX-License-Identifier: Apache-2.0
#include "caller.hpp"

#include <boost/asio/post.hpp>
#include <utility>

#include "answers.hpp"
#include "vcp/base/cause.hpp"
#include "vcp/base/system/threads.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/backoff.hpp"
#include "vcp/client/blocking.hpp"

namespace vcp::client::s3 {

namespace {

constexpr std::chrono::milliseconds kFirstPause{200};
constexpr std::chrono::milliseconds kLongestPause{2'000};

/// Checks for closing on the connection's own thread, so that no request can start unnoticed
/// after the others have been cancelled.
Async<Result<Response>> send_unless_closed(Http& http, const Request& request, const Sink* sink,
                                           std::stop_token closing) {
  if (closing.stop_requested()) co_return fail(Code::unavailable, "the request was cancelled");
  if (sink == nullptr) co_return co_await http.send(request);
  co_return co_await http.send(request, *sink);
}

/// Gives an error of the connection one of the codes of Bucket.
Error unreached(Error error) {
  const bool is_wrong_setting = error.code == Code::invalid;
  if (cause_of(error) == Cause::certificate) {
    error.message += "; check the endpoint and AWS_CA_BUNDLE";
  }
  error.code = is_wrong_setting ? Code::forbidden : Code::unavailable;
  return error;
}

}  // namespace

struct Caller::Connection {
  asio::io_context io{1};
  std::unique_ptr<Http> http;
};

Caller::Caller(Settings settings, const Clock& clock, const Options& options)
    : settings_(std::move(settings)), clock_(clock), options_(options), keys_(settings_.keys) {}

Caller::~Caller() = default;

Result<> Caller::check() {
  VCP_TRY_ASSIGN(auto connection, take_connection());
  keep(std::move(connection));
  return {};
}

Result<Response> Caller::send(const Call& call, const Sink* sink) {
  Message message = message_of(call);
  Signer(current_keys(), settings_.region, clock_.now()).sign_headers(message, call.body_hash);
  Request request = call.request;
  request.target = message.target();
  request.timeout = options_.timeout + call.extra_time;
  request.headers.assign(message.headers.begin(), message.headers.end());
  request.is_foreign = true;

  auto taken = take_connection();
  if (!taken) return std::unexpected(unreached(std::move(taken.error())));
  std::unique_ptr<Connection> connection = std::move(*taken);
  Result<Response> response;
  {
    Http& http = *connection->http;
    asio::io_context& io = connection->io;
    const std::stop_callback on_close(closing_.get_token(),
                                      [&] { asio::post(io, [&http] { http.close(); }); });
    response = wait_for(io, send_unless_closed(http, request, sink, closing_.get_token()));
  }
  keep(std::move(connection));
  if (!response) return std::unexpected(unreached(std::move(response.error())));
  if (response->status / 100 == 2) return response;
  return std::unexpected(refusal_of(response->status, response->body));
}

Result<> Caller::retry(const std::function<Result<>(bool& advanced)>& attempt) {
  SystemRandom random;
  Backoff backoff(random, kFirstPause, kLongestPause);
  for (int failures = 1;; ++failures) {
    const Keys used = current_keys();
    bool advanced = false;
    Result<> result = attempt(advanced);
    if (result || closing_.stop_requested()) return result;
    if (advanced) {
      failures = 0;
      backoff.reset();
    }
    const Code code = result.error().code;
    const bool renewed = code == Code::forbidden && current_keys() != used;
    if (code != Code::unavailable && !renewed) return result;
    if (failures >= settings_.attempts.value_or(options_.attempts)) return result;
    sleep_for(backoff.next(), closing_.get_token());
  }
}

std::string Caller::signed_url(const std::string& key, std::chrono::seconds lifetime) {
  Message message = message_of({.key = key});
  Signer(current_keys(), settings_.region, clock_.now()).sign_query(message, lifetime);
  return origin() + message.target();
}

/// Reads the profile each time, which costs little beside a request. While its file is being
/// replaced it may have no keys, and the last ones then stay in use.
Keys Caller::current_keys() {
  const MutexLock lock(mutex_);
  if (settings_.source_of_keys) {
    auto keys = read_keys(*settings_.source_of_keys);
    if (keys && !keys->id.empty()) keys_ = std::move(*keys);
  }
  return keys_;
}

Message Caller::message_of(const Call& call) const {
  std::string path = settings_.path;
  if (call.key || path.empty()) path += '/' + call.key.value_or("");
  return {.method = to_string(call.request.verb),
          .host = settings_.server.authority(),
          .path = std::move(path),
          .query = call.query,
          .headers = call.headers};
}

Result<std::unique_ptr<Caller::Connection>> Caller::take_connection() {
  if (const MutexLock lock(mutex_); !idle_.empty()) {
    auto connection = std::move(idle_.back());
    idle_.pop_back();
    return connection;
  }
  auto connection = std::make_unique<Connection>();
  VCP_TRY_ASSIGN(connection->http, Http::open(connection->io, settings_.server, settings_.ca_file));
  return connection;
}

void Caller::keep(std::unique_ptr<Connection> connection) {
  const MutexLock lock(mutex_);
  idle_.push_back(std::move(connection));
}

}  // namespace vcp::client::s3
