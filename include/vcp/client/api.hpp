// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "vcp/base/async.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/client/http.hpp"

namespace vcp::client {

/// Returns whether retrying the request may succeed. This covers connection failures, timeouts, and
/// the statuses 408, 429, 502, 503 and 504.
[[nodiscard]] bool is_transient(Code code);

/// The retry policy. Only idempotent requests are retried, and only after transient failures (see
/// is_transient), using back-off, jitter and the server's Retry-After. With several servers, each
/// attempt tries them in turn, and a DELETE counts as idempotent.
struct Retries {
  int attempts = 1;  ///< including the first
  std::chrono::milliseconds first_wait{200};
  std::chrono::milliseconds longest_wait{5'000};
  /// A call gives up if it is asked for a longer wait, except that a proxy's guess at the length of
  /// an outage is then ignored.
  std::chrono::seconds longest_retry_after{60};
  bool all_repeatable = false;  ///< whether all of the caller's requests are safe to retry
};

/// Calls the Ambient VCP API, under /api/v1, with a token.
class Api {
 public:
  /// Creates an API client. The reference arguments must outlive it.
  Api(asio::io_context& io, Http& http, std::string token, Random& random, Retries retries = {});

  /// Sends `request`, whose target is relative to /api/v1, and returns the coordinator's response
  /// if it is a success. Anything else is an error. The codes `unauthenticated`, `forbidden`,
  /// `not_found`, `conflict`, `invalid`, `too_large` and `malformed` always come from the
  /// coordinator itself; a response from an intermediary yields `unavailable`. A successful
  /// response larger than `max_body_bytes` also yields `too_large`, and is not retried.
  [[nodiscard]] Async<Result<Response>> call(Request request);

  /// Sends `request` and streams the body to `sink`. Does not retry once the sink has received
  /// data.
  [[nodiscard]] Async<Result<Response>> call(Request request, const Sink& sink);

  /// Returns the time remaining from the most recent `Retry-After`.
  [[nodiscard]] std::chrono::milliseconds asked_pause() const;

  /// Returns the same if the coordinator itself has asked for the pause, and otherwise zero.
  [[nodiscard]] std::chrono::milliseconds coordinator_pause() const;

  /// Ends the pause if a proxy has asked for it because the coordinator was away.
  void end_outage_pause();

  void set_token(std::string token) { token_ = std::move(token); }

 private:
  /// The origin of a failure.
  enum class Source : std::uint8_t {
    coordinator,
    outage,  ///< a 404 or 5xx, with which a proxy says that the coordinator is away
    other,
  };

  struct Failure;
  struct Progress;

  [[nodiscard]] Async<std::expected<Response, Failure>> try_each_server(const Request& request,
                                                                        const Sink* sink,
                                                                        Progress& progress);
  [[nodiscard]] bool is_repeatable(const Request& request) const;
  [[nodiscard]] Async<Result<Response>> call_with_retries(Request request, const Sink* sink);
  [[nodiscard]] Async<Result<Response>> send(const Request& request, const Sink* sink);

  Executor executor_;
  Http& http_;
  std::string token_;
  Random& random_;
  Retries retries_;
  std::chrono::steady_clock::time_point retry_after_until_;  ///< end of the last Retry-After period
  Source retry_after_source_ = Source::other;
};

/// Returns a new Idempotency-Key: 128 random bits in hexadecimal.
[[nodiscard]] std::string make_idempotency_key(Random& random);

}  // namespace vcp::client
