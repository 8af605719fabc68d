// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/async.hpp"
#include "vcp/base/byte_source.hpp"
#include "vcp/base/result.hpp"
#include "vcp/client/url.hpp"

namespace vcp::client {

enum class Verb : std::uint8_t { get, put, post, del };

struct Response;

/// One request. The views must live until it is answered.
struct Request {
  Verb verb = Verb::get;
  std::string target = {};  ///< path and query, encoded
  bool at_root = false;     ///< for Api: the target is the server's own, not the API's
  std::string_view body = {};
  const ByteSource* rest = nullptr;  ///< what comes behind `body`, read as it is sent; may be null
  std::string_view content_type = {};
  std::string_view bearer = {};           ///< a token, or none
  std::string_view idempotency_key = {};  ///< or none
  /// How long the answer may take to begin, and later the longest pause in it.
  std::chrono::milliseconds timeout{30'000};
  std::uint64_t max_body_bytes = std::uint64_t{128} << 20;
  Response* head = nullptr;  ///< if not null, gets the response's head once its body begins
};

/// Whether sending it twice does no more than sending it once: GET, PUT, and whatever carries an
/// idempotency key.
[[nodiscard]] bool may_repeat(const Request& request);

struct Response {
  unsigned status = 0;
  std::string content_type = {};
  std::string body = {};
  std::optional<std::chrono::seconds> retry_after = {};
  std::string_view proxy = {};  ///< the variable that names one for the server, if any does
};

/// Takes the next part of a body; an error ends the transfer and is what send() returns.
using Sink = std::function<Result<>(std::string_view)>;

/// An HTTP/1.1 client of one server, or of several that stand in for one another, with TLS where
/// its URL says https, and by way of the proxy that the environment names. Keeps connections open
/// between requests; any number of requests may be under way, each on a connection of its own. One
/// thread: the one that runs the io_context.
class Http {
 public:
  /// Trusts the system's authorities, and those in `ca_file` (PEM) if one is named. Does not
  /// connect yet. Once a server does not serve a request (see is_served), later requests go to the
  /// next one. A request that is silent fails early if another server has taken over.
  [[nodiscard]] static Result<std::unique_ptr<Http>> open(asio::io_context& io,
                                                          std::vector<Url> servers,
                                                          const std::string& ca_file = {});
  [[nodiscard]] static Result<std::unique_ptr<Http>> open(asio::io_context& io, Url server,
                                                          const std::string& ca_file = {});
  ~Http();

  /// Opens a client of the same servers that has connections of its own, for close() to break off.
  /// When either client turns to another server, so does the other.
  [[nodiscard]] std::unique_ptr<Http> sibling() const;

  /// Errors: `io` if the server cannot be reached or breaks off, `timed_out`, `too_large`;
  /// `malformed` if what it sends is no HTTP, and `invalid` for its certificate and for a redirect
  /// that is not followed. Any other status is a response. A redirect is followed to the same
  /// server only, as the token may go nowhere else, and only with the same request. Nothing is sent
  /// twice, but for what may be repeated (see may_repeat) and meets a kept connection that the
  /// server has closed meanwhile.
  [[nodiscard]] Async<Result<Response>> send(const Request& request);

  /// As above; the body of a success (see is_success) goes to `sink` instead of into the response.
  [[nodiscard]] Async<Result<Response>> send(const Request& request, const Sink& sink);

  /// Breaks off every request that is under way; each returns an error.
  void close();

  /// The server that is asked next.
  [[nodiscard]] const Url& url() const;

  [[nodiscard]] std::size_t server_count() const;

  /// How often this client and its siblings have turned to another server.
  [[nodiscard]] std::uint64_t failovers() const;

  /// How often close() was called.
  [[nodiscard]] std::uint64_t times_closed() const;

 private:
  class Impl;
  explicit Http(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace vcp::client
