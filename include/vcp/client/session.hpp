// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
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
  std::string server = "http://127.0.0.1:8080";  ///< one or several: see parse_urls
  std::string ca_file;
  std::string token;
  int attempts = 5;  ///< for repeatable requests
};

/// Calls the server, one request at a time. Repeatable requests are retried for a while.
class Session {
 public:
  [[nodiscard]] static Result<std::unique_ptr<Session>> open(const SessionOptions& options);

  /// From now on, waits for a coordinator that cannot be reached. `tell` is
  /// called with the error when such a wait begins, and with null when it ends.
  void outlast_silence(std::function<void(const Error*)> tell) { tell_ = std::move(tell); }

  /// Returns the body of the response. `timeout` is the time for the response to begin.
  [[nodiscard]] Result<std::string> get(std::string target,
                                        std::chrono::seconds timeout = kTimeout);

  /// Like `get`, but for a target outside the API.
  [[nodiscard]] Result<std::string> get_at_root(std::string target);

  /// A POST with an Idempotency-Key.
  [[nodiscard]] Result<std::string> post(std::string target, std::string_view body,
                                         std::string_view content_type,
                                         std::chrono::seconds timeout = kTimeout);

  /// A PUT.
  [[nodiscard]] Result<std::string> put(std::string target, std::string_view body,
                                        std::string_view content_type);

  /// A DELETE.
  [[nodiscard]] Result<> remove(std::string target, std::chrono::seconds timeout = kTimeout);

  /// Passes the body to `sink` in parts. `timeout` is the time
  /// for the response to begin, and the longest pause in it. With several
  /// servers, a download that breaks off is continued, unless it is an event stream.
  [[nodiscard]] Result<> download(std::string target, const Sink& sink,
                                  std::chrono::seconds timeout = kTimeout,
                                  std::uint64_t max_bytes = kMaxBodyBytes);

  /// Returns the first `limit` items of a list, each as JSON,
  /// from as many pages as necessary. `target` may have a query.
  [[nodiscard]] Result<std::vector<std::string>> list(std::string target, std::size_t limit);

 private:
  static constexpr std::chrono::seconds kTimeout{60};
  static constexpr std::uint64_t kMaxBodyBytes = std::uint64_t{16} << 30;

  Session() = default;
  [[nodiscard]] Result<Response> call(const Request& request, const Sink* sink = nullptr);
  [[nodiscard]] Result<> download_resuming(Request request, const Sink& sink);
  [[nodiscard]] Result<std::string> body_of(Request request);

  asio::io_context io_{1};
  SystemRandom random_;
  std::unique_ptr<Http> http_;
  std::unique_ptr<Api> api_;
  std::function<void(const Error*)> tell_;  // none: nothing is waited for
};

}  // namespace vcp::client
