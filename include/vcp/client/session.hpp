// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/client/api.hpp"
#include "vcp/client/http.hpp"

namespace vcp::client {

/// The server's address and the caller's token.
struct SessionOptions {
  std::string server = "http://127.0.0.1:8080";  ///< one or more URLs; see parse_urls
  std::string ca_file;
  std::string token;                     ///< may carry a fingerprint; see parse_token
  int attempts = 5;                      ///< applies to idempotent requests
  std::optional<Digest> authority = {};  ///< a fingerprint that overrides the token's
};

/// Calls the server, one request at a time. Idempotent requests are retried for a limited time.
class Session {
 public:
  [[nodiscard]] static Result<std::unique_ptr<Session>> open(const SessionOptions& options);

  /// Returns the fingerprint of the only authority that this session trusts, if it has one.
  [[nodiscard]] const std::optional<Digest>& authority() const { return authority_; }

  /// Returns the server that the next request will go to.
  [[nodiscard]] const Url& url() const { return http_->url(); }

  /// Makes later calls wait for an unreachable coordinator instead of failing. `on_wait` is called
  /// with the error when such a wait begins, and with null when the coordinator is back. Calls fail
  /// again once an outage has lasted for `limit`. A repeated POST keeps its Idempotency-Key.
  void wait_when_unreachable(std::function<void(const Error*)> on_wait,
                             std::optional<std::chrono::seconds> limit = {}) {
    on_wait_ = std::move(on_wait);
    outage_limit_ = limit;
  }

  /// Sends a GET and returns the body. `timeout` limits the wait for the response to start.
  [[nodiscard]] Result<std::string> get(std::string target,
                                        std::chrono::seconds timeout = kTimeout);

  /// Sends a GET for a target outside the API prefix.
  [[nodiscard]] Result<std::string> get_at_root(std::string target);

  /// Sends a POST with an Idempotency-Key.
  [[nodiscard]] Result<std::string> post(std::string target, std::string_view body,
                                         std::string_view content_type,
                                         std::chrono::seconds timeout = kTimeout);

  [[nodiscard]] Result<std::string> put(std::string target, std::string_view body,
                                        std::string_view content_type);

  [[nodiscard]] Result<> remove(std::string target, std::chrono::seconds timeout = kTimeout);

  /// Streams the response body to `sink`. `timeout` limits both the wait for the response to start
  /// and any pause in it. With several servers, an interrupted download is resumed, unless it is an
  /// event stream.
  [[nodiscard]] Result<> download(std::string target, const Sink& sink,
                                  std::chrono::seconds timeout = kTimeout,
                                  std::uint64_t max_bytes = kMaxBodyBytes);

  /// Returns the first `limit` items of a list as JSON texts, fetching as many pages as necessary.
  /// `target` may have a query.
  [[nodiscard]] Result<std::vector<std::string>> list(std::string target, std::size_t limit);

  struct Listing {
    std::vector<std::string> items;
    std::string next_cursor;  ///< empty if the list ends with these items
  };

  /// Does the same, and also tells where the list continues.
  [[nodiscard]] Result<Listing> list_with_cursor(std::string target, std::size_t limit);

 private:
  static constexpr std::chrono::seconds kTimeout{60};
  static constexpr std::uint64_t kMaxBodyBytes = std::uint64_t{16} << 30;

  Session() = default;
  [[nodiscard]] Result<Response> call(const Request& request, const Sink* sink = nullptr);
  [[nodiscard]] Result<> download_resuming(Request request, const Sink& sink);
  [[nodiscard]] Result<std::string> body_of(Request request);

  asio::io_context io_{1};
  SystemRandom random_;
  std::optional<Digest> authority_;
  std::unique_ptr<Http> http_;
  std::unique_ptr<Api> api_;
  std::function<void(const Error*)> on_wait_;  // if empty, calls fail instead of waiting
  std::optional<std::chrono::seconds> outage_limit_;
  std::optional<std::chrono::steady_clock::time_point> outage_start_;
};

}  // namespace vcp::client
