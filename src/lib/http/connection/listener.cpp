// SPDX-License-Identifier: Apache-2.0
#include "listener.hpp"

#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/ip/address.hpp>
#include <chrono>

#include "connection.hpp"
#include "problem.hpp"
#include "vcp/base/logging.hpp"

namespace vcp::http {
namespace {

using Timer = asio::basic_waitable_timer<std::chrono::steady_clock,
                                         asio::wait_traits<std::chrono::steady_clock>, Executor>;

/// Delay before accepting again after the system has run out of descriptors or memory.
constexpr std::chrono::milliseconds kAcceptRetryDelay{100};

Peer describe_peer(const asio::ip::tcp::endpoint& endpoint) {
  asio::ip::address address = endpoint.address();
  if (address.is_v6() && address.to_v6().is_v4_mapped()) {
    address = asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6());
  }
  Peer peer{.text = address.to_string(), .loopback = address.is_loopback()};
  if (address.is_v4()) {
    peer.rate_key = address.to_v4().to_uint();
  } else {
    const auto bytes = address.to_v6().to_bytes();
    for (std::size_t i = 0; i < 8; ++i) peer.rate_key = peer.rate_key << 8U | bytes[i];
  }
  return peer;
}

/// Over TLS, even a refusal needs a handshake. Up to this many connections above the limit get one
/// at a time; any others are closed without a response.
constexpr std::size_t kRefusedOverTls = 64;

/// Sends as much of a 503 response as possible without blocking, then closes the socket.
void reject(Socket socket) {
  Response response = problem(Error{.code = Code::unavailable, .message = "too many connections"});
  std::string out;
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(now).count();
  append_head(out, response, {.length = response.body.size()},
              {.date = seconds, .keep_alive = false});
  out += response.body;
  boost::system::error_code ignored;
  socket.non_blocking(true, ignored);
  socket.write_some(asio::buffer(out), ignored);
  socket.shutdown(Socket::shutdown_send, ignored);
  std::array<char, 4096> scrap;  // closing with unread input would reset the connection
  socket.read_some(asio::buffer(scrap), ignored);
}

Async<void> run_connection(std::unique_ptr<Connection> connection) {
  try {
    co_await connection->run();
  } catch (const std::exception& error) {
    spdlog::error("a connection failed: {}", error.what());
  }
}

/// Lets the system find clients that have vanished without a word, within three minutes. Otherwise
/// their long polls would stay for up to an hour. Accepted sockets inherit these options.
void enable_keepalive(int listener) {
  const auto set = [listener](int level, int option, int value) {
    ::setsockopt(listener, level, option, &value, sizeof value);
  };
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, 60);
  set(IPPROTO_TCP, TCP_KEEPINTVL, 15);
  set(IPPROTO_TCP, TCP_KEEPCNT, 8);
}

/// Returns a sentence to append to the error of a socket that cannot listen, if there is advice.
std::string advice_on_listening(const boost::system::error_code& error) {
  if (error == asio::error::address_in_use) {
    return ". Stop the program that has the port, which `ss -ltnp` names, or choose another port "
           "with --listen";
  }
  if (error == asio::error::access_denied) {
    return ". Choose a port above 1023 with --listen, or grant CAP_NET_BIND_SERVICE";
  }
  if (error == boost::system::errc::address_not_available) {
    return ". Choose an address of this machine with --listen";
  }
  return "";
}

}  // namespace

Listener::Listener(Executor executor, std::shared_ptr<Context> context)
    : context_(std::move(context)), acceptor_(executor) {}

Result<> Listener::open() {
  const ServerOptions& options = context_->options;
  const std::string where = options.host + ":" + std::to_string(options.port);
  boost::system::error_code error;
  const asio::ip::address address = asio::ip::make_address(options.host, error);
  if (error) return fail(Code::invalid, "cannot listen on " + where + ": not an IP address");
  const Endpoint wanted(address, options.port);
  acceptor_.open(wanted.protocol(), error);
  if (!error) acceptor_.set_option(Acceptor::reuse_address(true), error);
  if (!error) acceptor_.bind(wanted, error);
  if (!error) acceptor_.listen(asio::socket_base::max_listen_connections, error);
  if (!error) endpoint_ = acceptor_.local_endpoint(error);
  if (error) {
    return fail(Code::io,
                "cannot listen on " + where + ": " + error.message() + advice_on_listening(error));
  }
  enable_keepalive(acceptor_.native_handle());
  return {};
}

void Listener::start() {
  asio::co_spawn(acceptor_.get_executor(), accept(shared_from_this()), asio::detached);
}

void Listener::stop() {
  const MutexLock lock(mutex_);
  if (!std::exchange(stopped_, true) && acceptor_.is_open()) {
    // Wake the coroutine and let it close the acceptor, which is not thread-safe.
    ::shutdown(acceptor_.native_handle(), SHUT_RDWR);
  }
}

Async<void> Listener::accept(std::shared_ptr<Listener> self) {
  Timer retry_timer(self->acceptor_.get_executor());
  for (;;) {
    auto accepted = co_await self->acceptor_.async_accept(asio::as_tuple(use_async));
    auto& [error, socket] = accepted;
    {
      const MutexLock lock(self->mutex_);
      if (self->stopped_) break;
    }
    if (!error) {
      self->serve(std::move(socket));
    } else if (error != asio::error::connection_aborted) {
      spdlog::warn("cannot accept a connection: {}", error.message());
      retry_timer.expires_after(kAcceptRetryDelay);
      co_await retry_timer.async_wait(use_async);
    }
  }
  const MutexLock lock(self->mutex_);
  boost::system::error_code ignored;
  self->acceptor_.close(ignored);
}

void Listener::serve(Socket socket) {
  boost::system::error_code error;
  const Endpoint remote = socket.remote_endpoint(error);
  if (error) return;  // the client has already disconnected
  const std::shared_ptr<Certificate>& certificate = context_->options.certificate;
  const std::size_t open = context_->sweeper->size();
  const std::size_t limit = context_->options.max_connections;
  if (open >= limit && !certificate) return reject(std::move(socket));
  if (open >= limit + kRefusedOverTls) return;
  socket.set_option(asio::ip::tcp::no_delay(true), error);
  const Executor executor = acceptor_.get_executor();
  const int descriptor = socket.native_handle();
  std::unique_ptr<Transport> transport =
      certificate ? make_tls_transport(std::move(socket), certificate->context())
                  : make_plain_transport(std::move(socket));
  auto connection = std::make_unique<Connection>(context_, std::move(transport), descriptor,
                                                 describe_peer(remote), open >= limit);
  asio::co_spawn(executor, run_connection(std::move(connection)), asio::detached);
}

}  // namespace vcp::http
