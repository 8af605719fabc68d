// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/basic_stream_socket.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/system/error_code.hpp>
#include <memory>
#include <string_view>
#include <tuple>

#include "vcp/base/async.hpp"
#include "vcp/base/result.hpp"
#include "vcp/http/tls.hpp"

namespace vcp::http {

using Socket = asio::basic_stream_socket<asio::ip::tcp, Executor>;

/// The error code of an I/O operation and the number of bytes it transferred.
using IoResult = std::tuple<boost::system::error_code, std::size_t>;

inline constexpr auto kPlainHttp = boost::system::errc::wrong_protocol_type;

/// The byte stream of a connection, with or without TLS. Only one coroutine may use it, except that
/// after open_duplex(), one may read while another writes, on any threads.
class Transport {
 public:
  virtual ~Transport() = default;

  /// Performs the TLS handshake, if this transport uses TLS. Fails with `kPlainHttp` if the client
  /// speaks plain HTTP instead. The transport can then still send an unencrypted refusal.
  [[nodiscard]] virtual Async<IoResult> handshake() = 0;

  [[nodiscard]] virtual Async<IoResult> read_some(asio::mutable_buffer into) = 0;
  [[nodiscard]] virtual Async<IoResult> write_some(asio::const_buffer bytes) = 0;

  /// Writes as much as possible without blocking. Returns would_block if nothing could be written.
  [[nodiscard]] virtual IoResult try_write(asio::const_buffer bytes) = 0;

  /// Allows reads and writes to overlap from now on. Fails if no file descriptor is available.
  [[nodiscard]] virtual boost::system::error_code open_duplex() = 0;

  /// Signals to the peer that nothing more will be sent.
  [[nodiscard]] virtual Async<void> end_sending() = 0;

  /// Reads raw bytes from the socket so that the caller can discard them.
  [[nodiscard]] virtual Async<IoResult> discard_some(asio::mutable_buffer into) = 0;
};

[[nodiscard]] std::unique_ptr<Transport> make_plain_transport(Socket socket);

[[nodiscard]] std::unique_ptr<Transport> make_tls_transport(Socket socket,
                                                            std::shared_ptr<TlsContext> context);

}  // namespace vcp::http
