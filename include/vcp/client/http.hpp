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
#include <utility>
#include <vector>

#include "vcp/base/async.hpp"
#include "vcp/base/byte_source.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/client/allowed_hosts.hpp"
#include "vcp/client/url.hpp"

namespace vcp::client {

enum class Verb : std::uint8_t { get, put, post, del };

/// Returns the name of the method, such as "GET".
[[nodiscard]] const char* to_string(Verb verb);

/// A broken download from a bucket counts as progress only if it brought this much.
inline constexpr std::uint64_t kUsefulBytes = 64 << 10;

struct Response;

/// An HTTP request. The data that it refers to must remain valid until the response arrives.
struct Request {
  Verb verb = Verb::get;
  std::string target = {};  ///< percent-encoded path and query
  bool at_root = false;     ///< for Api: `target` is relative to the root, not to /api/v1
  std::string_view body = {};
  const ByteSource* rest = nullptr;  ///< optional data that is streamed after `body`
  std::string_view content_type = {};
  std::string_view bearer = {};           ///< bearer token; omitted if empty
  std::string_view idempotency_key = {};  ///< omitted if empty
  /// The maximum wait for the response to start, and the maximum pause while receiving it.
  std::chrono::milliseconds timeout{30'000};
  std::uint64_t max_body_bytes = std::uint64_t{128} << 20;
  Response* head = nullptr;  ///< if not null, receives the response head when the body starts
  std::vector<std::pair<std::string, std::string>> headers = {};  ///< in addition to those above
  /// The first byte that the sink should get, whether or not the server supports ranges.
  std::uint64_t offset = 0;
  /// Whether the server is not a coordinator. Then every 2xx is a success, redirects are returned
  /// as responses, and a transfer that only trickles times out.
  bool is_foreign = false;
};

/// Returns whether the request is safe to send twice: a GET, a PUT, or any request with an
/// idempotency key.
[[nodiscard]] bool is_idempotent(const Request& request);

struct Response {
  unsigned status = 0;
  std::string content_type = {};
  std::string body = {};
  std::optional<std::chrono::seconds> retry_after = {};
  std::string_view proxy = {};  ///< name of the variable that configured the proxy, if any
  std::string etag = {};
  std::string content_encoding = {};
};

/// Receives the next part of a body. An error aborts the transfer and is returned by send().
using Sink = std::function<Result<>(std::string_view)>;

/// Decides whether to connect to an address that a server's name has resolved to. It gets none if
/// the address is unknown, as it is whenever a proxy is set for the server.
using AddressFilter = std::function<bool(const std::optional<IpAddress>&)>;

/// An HTTP/1.1 client for one server, or for several interchangeable ones. Uses TLS for https URLs,
/// and the proxy configured in the environment. Keeps connections open between requests. Any number
/// of requests may be in flight, each on a separate connection. Use it only from the thread that
/// runs the io_context.
class Http {
 public:
  /// Creates a client that trusts the system's certificate authorities, plus those in `ca_file`
  /// (PEM) if given. Does not connect yet. When a server fails to serve a request (see is_served),
  /// later requests go to the next server. A stalled request fails early if another server has
  /// taken over.
  ///
  /// With the fingerprint of an `authority`, trusts only that one, and fails unless all URLs are
  /// https.
  [[nodiscard]] static Result<std::unique_ptr<Http>> open(
      asio::io_context& io, std::vector<Url> servers, const std::string& ca_file = {},
      const std::optional<Digest>& authority = {});
  [[nodiscard]] static Result<std::unique_ptr<Http>> open(asio::io_context& io, Url server,
                                                          const std::string& ca_file = {});
  ~Http();

  /// Creates a client for the same servers with separate connections, so that it can be closed
  /// independently. When either client fails over to another server, so does the other.
  [[nodiscard]] std::unique_ptr<Http> sibling() const;

  /// Sends a request. Fails with `io` if the server is unreachable or drops the connection, with
  /// `timed_out` or `too_large`, with `malformed` if the response is not HTTP, and with `invalid`
  /// for a bad certificate or a redirect that is not followed. Any other status is returned as a
  /// response.
  ///
  /// Follows a redirect only if it leaves the request unchanged and stays on the same server,
  /// because the token must not be sent elsewhere. Resends a request only if it is idempotent (see
  /// is_idempotent) and the server had already closed the reused connection.
  [[nodiscard]] Async<Result<Response>> send(const Request& request);

  /// Sends a request, and streams the body of a successful response (see is_success) to `sink`.
  [[nodiscard]] Async<Result<Response>> send(const Request& request, const Sink& sink);

  /// Opens new connections only to addresses that pass `filter`, which sees all of them. If none
  /// does, the request fails with `forbidden`.
  void connect_only_to(AddressFilter filter);

  /// Cancels all requests in flight. Each of them returns an error.
  void close();

  /// Returns the server that the next request will go to.
  [[nodiscard]] const Url& url() const;

  [[nodiscard]] std::size_t server_count() const;

  /// Returns the number of times this client and its siblings have switched servers.
  [[nodiscard]] std::uint64_t failovers() const;

  /// Returns the number of times close() has been called.
  [[nodiscard]] std::uint64_t times_closed() const;

 private:
  class Impl;
  explicit Http(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace vcp::client
