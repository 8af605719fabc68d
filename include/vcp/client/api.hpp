// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <expected>
#include <string>
#include <string_view>

#include "vcp/base/async.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/client/http.hpp"

namespace vcp::client {

/// Whether the same request may succeed later: no connection, no
/// response in time, or a status of 408, 429, 502, 503 or 504.
[[nodiscard]] bool may_pass(Code code);

/// When to retry. Only repeatable requests are retried, after temporary
/// failures (see may_pass), with back-off, jitter and the server's Retry-After.
/// With several servers, one attempt asks each in turn, and a DELETE counts as repeatable.
struct Retries {
  int attempts = 1;  ///< including the first
  std::chrono::milliseconds first_wait{200};
  std::chrono::milliseconds longest_wait{5'000};
  std::chrono::seconds longest_retry_after{60};  ///< give up if the server asks for a longer wait
  bool all_repeatable = false;  ///< the caller sends only requests that can safely be repeated
};

/// Calls the Ambient VCP API, under /api/v1, with a token.
class Api {
 public:
  /// The arguments must outlive the object.
  Api(asio::io_context& io, Http& http, std::string token, Random& random, Retries retries = {});

  /// Sends `request`, whose target is relative to /api/v1, and returns the coordinator's
  /// response if it is a success. Anything else is an error. The codes `unauthenticated`,
  /// `forbidden`, `not_found`, `conflict`, `invalid`, `too_large` and `malformed` always
  /// come from the coordinator itself; a response from anything in between is `unavailable`.
  /// A successful response over `max_body_bytes` is `too_large` too, and is not retried.
  [[nodiscard]] Async<Result<Response>> call(Request request);

  /// As above, but the body goes to `sink`. Not retried once the sink has received data.
  [[nodiscard]] Async<Result<Response>> call(Request request, const Sink& sink);

  /// How much longer the last `Retry-After` asks clients to wait.
  [[nodiscard]] std::chrono::milliseconds asked_pause() const;

  void set_token(std::string token) { token_ = std::move(token); }

 private:
  struct Failure;
  struct Progress;

  [[nodiscard]] Async<std::expected<Response, Failure>> ask_in_turn(const Request& request,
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
  std::chrono::steady_clock::time_point alone_until_;  ///< from the last Retry-After
};

/// A new Idempotency-Key: 128 random bits in hexadecimal.
[[nodiscard]] std::string make_idempotency_key(Random& random);

}  // namespace vcp::client
