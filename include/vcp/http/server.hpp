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

/// Requests per second, with a burst of one second. 0: no limit.
struct Rates {
  std::uint32_t per_token = 0;
  std::uint32_t per_address = 0;
  bool loopback_exempt = true;
};

struct ServerOptions {
  std::string host = "127.0.0.1";
  std::uint16_t port = 8080;  ///< 0: any free port
  std::optional<TlsFiles> tls;
  /// The files of `tls` if they are loaded already, so that the server does not read them again.
  std::shared_ptr<Certificate> certificate = {};
  std::size_t max_header_bytes = 16 * 1024;
  std::size_t max_target_bytes = 8 * 1024;
  std::size_t max_connections = 10'000;
  std::chrono::milliseconds header_timeout{10'000};
  std::chrono::milliseconds idle_timeout{60'000};
  Rates rates;
  std::vector<std::string> cors_origins;  ///< origins that may read responses: "https://host:port"
  /// Called for each request before anything else. If it returns a reason why this
  /// path is unavailable, the response is 503. Must be thread-safe. Optional.
  std::function<std::optional<std::string>(std::string_view path)> unavailable = {};
};

/// What the server reports about each finished request, on an I/O thread.
struct Observation {
  const Route* route;  ///< null if no route matched
  unsigned status;
  double seconds;
};

/// An HTTP/1.1 server: connections, TLS, framing, limits, routing
/// and authentication. Knows nothing about what routes mean.
class Server {
 public:
  /// Binds and listens. The caller runs `io` on any number of threads, and keeps it until the
  /// server is destroyed. Fails with `invalid` or `io` for an unusable address, certificate or key.
  [[nodiscard]] static Result<std::unique_ptr<Server>> listen(
      asio::io_context& io, ServerOptions options, std::vector<Route> routes,
      Authenticator authenticate, std::function<void(const Observation&)> observe = {});

  /// Closes all connections. Whatever their handlers
  /// are waiting for must end, or `io` must be stopped.
  ~Server();

  /// Such as "http://127.0.0.1:8080", with the actual port.
  [[nodiscard]] std::string url() const;

  /// Starts accepting connections.
  void start();

  /// Stops accepting connections, ends waits and lets running requests
  /// finish. Returns when the last connection is closed or the time is up.
  [[nodiscard]] Async<void> drain(std::chrono::milliseconds at_most);

  /// The number of open connections.
  [[nodiscard]] std::size_t connections() const;

 private:
  class State;
  explicit Server(std::shared_ptr<State> state);
  std::shared_ptr<State> state_;
};

}  // namespace vcp::http
