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

#include "vcp/base/async.hpp"
#include "vcp/base/result.hpp"
#include "vcp/http/principal.hpp"
#include "vcp/http/route.hpp"

namespace vcp::http {

struct TlsFiles {
  std::string certificate;  ///< PEM, with the full chain
  std::string key;          ///< PEM
};

class Certificate;

/// Rate limits in requests per second, with a burst of one second's worth. 0 means no limit.
struct Rates {
  std::uint32_t per_token = 0;
  std::uint32_t per_address = 0;
  bool loopback_exempt = true;
};

struct ServerOptions {
  std::string host = "127.0.0.1";
  std::uint16_t port = 8080;  ///< 0 picks any free port
  std::optional<TlsFiles> tls;
  /// The certificate from `tls`, if already loaded, so that the server does not read it again. Or
  /// one that has no files.
  std::shared_ptr<Certificate> certificate = {};
  std::size_t max_header_bytes = 16 * 1024;
  std::size_t max_target_bytes = 8 * 1024;
  std::size_t max_connections = 10'000;
  std::chrono::milliseconds header_timeout{10'000};
  std::chrono::milliseconds idle_timeout{60'000};
  Rates rates;
  std::vector<std::string> cors_origins;  ///< origins that may read responses: "https://host:port"
  /// Optional callback that runs before a request is routed. If it returns a reason why the path is
  /// unavailable, the server responds with 503. Must be thread-safe.
  std::function<std::optional<std::string>(std::string_view path)> unavailable = {};
  /// Optional function that returns the part of a bearer token that is hashed for the
  /// authenticator. Must be thread-safe.
  std::string (*secret_of)(std::string_view token) = nullptr;
};

/// Statistics about a finished request, reported on an I/O thread.
struct Observation {
  const Route* route;  ///< null if no route matched
  unsigned status;
  double seconds;
};

/// An HTTP/1.1 server that handles connections, TLS, framing, limits, routing and authentication.
/// It knows nothing about what the routes mean.
class Server {
 public:
  /// Binds and listens. The caller runs `io` on any number of threads, and `io` must outlive the
  /// server. Fails with `invalid` or `io` if the address, certificate or key is unusable.
  [[nodiscard]] static Result<std::unique_ptr<Server>> listen(
      asio::io_context& io, ServerOptions options, std::vector<Route> routes,
      Authenticator authenticate, std::function<void(const Observation&)> observe = {});

  /// Closes all connections. The caller must either complete the operations that handlers are
  /// waiting for, or stop `io`.
  ~Server();

  /// Returns the base URL with the actual port, such as "http://127.0.0.1:8080".
  [[nodiscard]] std::string url() const;

  /// Starts accepting connections.
  void start();

  /// Stops accepting connections, signals streams to end and lets running requests finish. Returns
  /// when the last connection has closed or the timeout has expired.
  [[nodiscard]] Async<void> drain(std::chrono::milliseconds at_most);

  /// Returns the number of open connections.
  [[nodiscard]] std::size_t connections() const;

 private:
  class State;
  explicit Server(std::shared_ptr<State> state);
  std::shared_ptr<State> state_;
};

}  // namespace vcp::http
