// SPDX-License-Identifier: Apache-2.0
#include "channel.hpp"

#include <poll.h>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/connect.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/impl/src.hpp>  // The base module compiles Asio without TLS.
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/write.hpp>

#include "vcp/base/try.hpp"
#include "vcp/client/blocking.hpp"
#include "vcp/client/tls_advice.hpp"
#include "vcp/client/trust.hpp"

namespace vcp::load {

struct Peer::Trust {
  std::shared_ptr<client::Authorities> authorities;
  asio::ssl::context context{asio::ssl::context::tls_client};
};

struct Channel::Tls {
  Tls(Socket& socket, asio::ssl::context& context) : stream(socket, context) {}

  asio::ssl::stream<Socket&> stream;
};

namespace {

/// Makes the handshake ask for `host`, and check that the certificate has it. Trust in a
/// fingerprint replaces that check with its own.
bool expect_host(SSL* session, std::string host) {
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(session), host.c_str()) == 1) return true;
  return SSL_set1_host(session, host.c_str()) == 1 &&
         SSL_ctrl(session, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, host.data()) ==
             1;
}

std::string handshake_problem(const Peer& peer, const error_code& error, long verdict) {
  if (verdict != X509_V_OK) {
    const auto& fingerprint = peer.trust->authorities->fingerprint;
    return fingerprint ? client::authority_problem(peer.url, verdict, *fingerprint)
                       : client::certificate_problem(peer.url, verdict);
  }
  return "the TLS handshake with " + peer.url.origin() + " failed: " + error.message() +
         (client::is_non_tls_response(error.message()) ? client::scheme_advice(peer.url) : "");
}

Async<Result<>> open_and_cancel(Channel& channel, Timer& deadline) {
  Result<> opened = co_await channel.open();
  deadline.cancel();
  co_return opened;
}

}  // namespace

void spawn(const Executor& executor, Async<void> work) {
  asio::co_spawn(executor, std::move(work), [](const std::exception_ptr& thrown) {
    if (thrown) std::rethrow_exception(thrown);
  });
}

Result<Peer> Peer::find(asio::io_context& io, const client::Url& url,
                        const client::SessionOptions& options) {
  Peer peer{.url = url};
  asio::ip::tcp::resolver resolver(io);
  error_code error;
  for (const auto& found : resolver.resolve(url.host, std::to_string(url.port), error)) {
    peer.endpoints.push_back(found.endpoint());
  }
  if (error) return fail(Code::io, "cannot find " + url.host + ": " + error.message());
  if (!url.tls) return peer;

  peer.trust = std::make_shared<Trust>();
  auto& [authorities, context] = *peer.trust;
  VCP_TRY_ASSIGN(authorities, client::load_authorities(options.ca_file, options.authority));
  authorities->apply_to(*context.native_handle());
  context.set_verify_mode(asio::ssl::verify_peer);
  SSL_CTX_set_min_proto_version(context.native_handle(), TLS1_2_VERSION);
  return peer;
}

Channel::Channel(asio::io_context& io, const Peer& peer) : io_(io), peer_(peer), socket_(io) {}

Channel::~Channel() = default;

Async<Result<>> Channel::open() {
  const auto [error, endpoint] =
      co_await asio::async_connect(socket_, peer_.endpoints, asio::as_tuple(use_async));
  if (error) {
    // Asio reports a socket that it could not create as an aborted operation.
    error_code cause;
    close();
    socket_.open(peer_.endpoints.back().protocol(), cause);
    close();
    if (!cause) cause = error;
    co_return fail(Code::io, "cannot connect to " + peer_.url.origin() + ": " + cause.message());
  }
  error_code ignored;
  socket_.set_option(asio::ip::tcp::no_delay(true), ignored);
  socket_.non_blocking(true, ignored);
  Result<> opened;
  if (peer_.trust) opened = co_await shake_hands();
  if (!opened) close();
  co_return opened;
}

Async<Result<>> Channel::shake_hands() {
  tls_ = std::make_unique<Tls>(socket_, peer_.trust->context);
  SSL* const session = tls_->stream.native_handle();
  if (!expect_host(session, peer_.url.host)) {
    co_return fail(Code::invalid, peer_.url.host + " is not a valid name for TLS");
  }
  const auto [error] = co_await tls_->stream.async_handshake(asio::ssl::stream_base::client,
                                                             asio::as_tuple(use_async));
  if (!error) co_return Result<>();
  co_return fail(Code::io, handshake_problem(peer_, error, SSL_get_verify_result(session)));
}

Result<> Channel::open_within(std::chrono::seconds timeout) {
  bool is_late = false;
  Timer deadline(io_, timeout);
  deadline.async_wait([&](const error_code& cancelled) {
    is_late = !cancelled;
    if (is_late) close();
  });
  Result<> opened = client::wait_for(io_, open_and_cancel(*this, deadline));
  if (is_late)
    return fail(Code::timed_out, "cannot connect to " + peer_.url.origin() + ": timed out");
  return opened;
}

void Channel::close() {
  error_code ignored;
  socket_.close(ignored);
}

bool Channel::is_closed_by_server() {
  pollfd watched{.fd = socket_.native_handle(), .events = POLLRDHUP, .revents = 0};
  return ::poll(&watched, 1, 0) > 0;
}

Async<error_code> Channel::write(std::string_view bytes) {
  if (!tls_) {  // The socket takes a small request at once, which saves the copy.
    error_code error;
    bytes.remove_prefix(socket_.write_some(asio::buffer(bytes), error));
    if (error == asio::error::would_block) error.clear();
    if (error || bytes.empty()) co_return error;
  }
  const std::string rest(bytes);
  const auto [failure, written] = co_await write_all(rest);
  co_return failure;
}

Async<Channel::Transferred> Channel::write_all(std::string_view bytes) {
  if (tls_) return asio::async_write(tls_->stream, asio::buffer(bytes), asio::as_tuple(use_async));
  return asio::async_write(socket_, asio::buffer(bytes), asio::as_tuple(use_async));
}

Async<Channel::Transferred> Channel::read_some(std::span<char> buffer) {
  const auto space = asio::buffer(buffer.data(), buffer.size());
  if (tls_) return tls_->stream.async_read_some(space, asio::as_tuple(use_async));
  return socket_.async_read_some(space, asio::as_tuple(use_async));
}

}  // namespace vcp::load
