// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/basic_socket_acceptor.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <memory>
#include <string>

#include "context.hpp"
#include "transport.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::http {

/// Accepts connections and starts a coroutine for each one.
class Listener : public std::enable_shared_from_this<Listener> {
 public:
  using Endpoint = asio::ip::tcp::endpoint;

  Listener(Executor executor, std::shared_ptr<Context> context);

  /// Binds and listens. Fails with `io` if the address is unavailable.
  [[nodiscard]] Result<> open();

  /// Starts accepting connections.
  void start();

  /// Stops accepting connections. Thread-safe.
  void stop();

  [[nodiscard]] Endpoint endpoint() const { return endpoint_; }

 private:
  using Acceptor = asio::basic_socket_acceptor<asio::ip::tcp, Executor>;

  [[nodiscard]] static Async<void> accept(std::shared_ptr<Listener> self);
  void serve(Socket socket);

  const std::shared_ptr<Context> context_;
  Endpoint endpoint_;
  Mutex mutex_;
  Acceptor acceptor_;  ///< Accepting and closing take the mutex.
  bool stopped_ VCP_GUARDED_BY(mutex_) = false;
};

}  // namespace vcp::http
