// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/basic_stream_socket.hpp>
#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <memory>
#include <span>
#include <string_view>
#include <tuple>
#include <vector>

#include "schedule.hpp"
#include "vcp/base/async.hpp"
#include "vcp/client/session.hpp"

namespace vcp::load {

using boost::system::error_code;
using Timer = asio::basic_waitable_timer<Clock, asio::wait_traits<Clock>, Executor>;

/// Starts a coroutine. Whatever it throws leaves the io_context's run().
void spawn(const Executor& executor, Async<void> work);

/// A server's addresses, and the authorities that may vouch for it.
struct Peer {
  struct Trust;

  /// Resolves the host and loads the authorities that `options` names. Blocks.
  [[nodiscard]] static Result<Peer> find(asio::io_context& io, const client::Url& url,
                                         const client::SessionOptions& options);

  client::Url url;
  std::vector<asio::ip::tcp::endpoint> endpoints = {};
  std::shared_ptr<Trust> trust = {};  ///< null without TLS
};

/// A connection that carries load, with or without TLS. It sends prepared bytes instead of using
/// client::Http, so that one thread can keep a server busy.
class Channel {
 public:
  using Transferred = std::tuple<error_code, std::size_t>;

  /// Creates a closed channel. The arguments must outlive it.
  Channel(asio::io_context& io, const Peer& peer);
  ~Channel();

  /// Connects, and verifies the server's certificate. No transfer may be under way.
  [[nodiscard]] Async<Result<>> open();

  /// Does the same, but blocks. The io_context must have no other work.
  [[nodiscard]] Result<> open_within(std::chrono::seconds timeout);

  /// Closes the connection, which ends all operations with an error.
  void close();

  [[nodiscard]] bool is_open() const { return socket_.is_open(); }
  [[nodiscard]] bool is_closed_by_server();

  /// Writes all bytes. They may be changed as soon as the caller is suspended.
  [[nodiscard]] Async<error_code> write(std::string_view bytes);

  [[nodiscard]] Async<Transferred> read_some(std::span<char> buffer);

 private:
  using Socket = asio::basic_stream_socket<asio::ip::tcp, Executor>;
  struct Tls;

  Async<Result<>> shake_hands();
  Async<Transferred> write_all(std::string_view bytes);

  asio::io_context& io_;
  const Peer& peer_;
  Socket socket_;
  std::unique_ptr<Tls> tls_;
};

}  // namespace vcp::load
