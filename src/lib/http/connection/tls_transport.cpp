// SPDX-License-Identifier: Apache-2.0
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/dispatch.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/strand.hpp>

#include "transport.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/http/tls.hpp"

namespace vcp::http {

class TlsContext {
 public:
  TlsContext() : context(asio::ssl::context::tls_server) {}
  asio::ssl::context context;
  std::map<std::string, std::shared_ptr<TlsContext>> by_name;
};

namespace {

/// A TLS transport. OpenSSL shares one state between both directions, so every operation runs on a
/// strand. That cost is small compared with the cost of TLS itself.
class TlsTransport final : public Transport {
 public:
  TlsTransport(Socket socket, std::shared_ptr<TlsContext> context)
      : strand_(socket.get_executor()),
        context_(std::move(context)),
        stream_(std::move(socket), context_->context) {}

  Async<IoResult> handshake() override {
    auto token = on_strand();
    co_await enter_strand();
    char first = 0;
    const asio::mutable_buffer into(&first, 1);
    const IoResult peeked =
        co_await stream_.next_layer().async_receive(into, Socket::message_peek, token);
    if (std::get<0>(peeked)) co_return peeked;
    // An HTTP request starts with its method, whereas a TLS handshake starts with the byte 22.
    is_plain_ = first >= 'A' && first <= 'Z';
    if (is_plain_) co_return IoResult{make_error_code(kPlainHttp), 0};
    const auto [error] = co_await stream_.async_handshake(asio::ssl::stream_base::server, token);
    co_return IoResult{error, 0};
  }

  Async<IoResult> read_some(asio::mutable_buffer into) override {
    auto token = on_strand();
    co_await enter_strand();
    co_return co_await stream_.async_read_some(into, token);
  }

  Async<IoResult> write_some(asio::const_buffer bytes) override {
    auto token = on_strand();
    co_await enter_strand();
    if (is_plain_) co_return co_await stream_.next_layer().async_write_some(bytes, token);
    co_return co_await stream_.async_write_some(bytes, token);
  }

  IoResult try_write(asio::const_buffer /*bytes*/) override {
    return {asio::error::would_block, 0};
  }

  boost::system::error_code open_duplex() override { return {}; }

  Async<void> end_sending() override {
    auto token = on_strand();
    co_await enter_strand();
    if (!is_plain_) {
      // Send close_notify without waiting for the client's, which many clients never send.
      ::SSL_set_shutdown(stream_.native_handle(), SSL_RECEIVED_SHUTDOWN);
      co_await stream_.async_shutdown(token);
    }
    boost::system::error_code ignored;
    stream_.next_layer().shutdown(Socket::shutdown_send, ignored);
  }

  Async<IoResult> discard_some(asio::mutable_buffer into) override {
    auto token = on_strand();
    co_await enter_strand();
    co_return co_await stream_.next_layer().async_read_some(into, token);
  }

 private:
  using Strand = asio::strand<Executor>;
  using Token = asio::executor_binder<asio::as_tuple_t<asio::use_awaitable_t<Executor>>, Strand>;

  Token on_strand() { return asio::bind_executor(strand_, asio::as_tuple(use_async)); }

  Async<void> enter_strand() { return asio::dispatch(asio::bind_executor(strand_, use_async)); }

  Strand strand_;
  std::shared_ptr<TlsContext> context_;
  asio::ssl::stream<Socket> stream_;
  bool is_plain_ = false;  ///< the client sent plain HTTP, so the refusal is sent unencrypted
};

constexpr std::size_t kMaxFileBytes = std::size_t{1} << 20;

/// Reads the PEM files, in any supported text encoding.
Result<TlsPem> read_pem_files(const TlsFiles& files) {
  Result<std::string> chain = read_text_file(files.certificate, kMaxFileBytes);
  if (!chain) return fail(Code::invalid, "certificate " + chain.error().message);
  Result<std::string> key = read_text_file(files.key, kMaxFileBytes);
  if (!key) return fail(Code::invalid, "key " + key.error().message);
  return TlsPem{.chain = std::move(*chain), .key = std::move(*key)};
}

Result<std::shared_ptr<TlsContext>> load_tls(const TlsPem& pem, const TlsFiles& files) {
  using asio::ssl::context;
  auto loaded = std::make_shared<TlsContext>();
  context& tls = loaded->context;
  boost::system::error_code error;
  tls.set_options(context::default_workarounds | context::no_sslv2 | context::no_sslv3 |
                  context::no_tlsv1 | context::no_tlsv1_1 | context::no_compression);
  ::SSL_CTX_set_options(tls.native_handle(), SSL_OP_NO_RENEGOTIATION);
  // Without this callback, OpenSSL would prompt for a passphrase, and hang if there is no terminal.
  tls.set_password_callback([](std::size_t, context::password_purpose) { return std::string(); },
                            error);
  tls.use_certificate_chain(asio::buffer(pem.chain), error);
  if (error)
    return fail(Code::invalid, "certificate " + files.certificate + ": " + error.message());
  tls.use_private_key(asio::buffer(pem.key), context::pem, error);
  if (error) return fail(Code::invalid, "key " + files.key + ": " + error.message());
  if (::SSL_CTX_check_private_key(tls.native_handle()) != 1) {
    return fail(Code::invalid,
                "key " + files.key + " does not match the certificate " + files.certificate);
  }
  return loaded;
}

/// Switches a handshake to the certificate for the name that the client asks for, if there is one.
int select_certificate(SSL* connection, void* context) {
  const char* const name = ::SSL_get_servername(connection, TLSEXT_NAMETYPE_host_name);
  if (name == nullptr) return 1;
  const auto& by_name = static_cast<const TlsContext*>(context)->by_name;
  const auto found = by_name.find(lower_case(name));
  if (found == by_name.end()) return 1;
  return ::SSL_set_SSL_CTX(connection, found->second->context.native_handle()) != nullptr ? 1 : 0;
}

}  // namespace

Certificate::Certificate(TlsFiles names, std::function<Result<TlsPem>()> source)
    : names_(std::move(names)), source_(std::move(source)) {}

std::shared_ptr<Certificate> Certificate::issued_by(std::function<Result<TlsPem>()> issue) {
  return std::shared_ptr<Certificate>(
      new Certificate({.certificate = "in memory", .key = "in memory"}, std::move(issue)));
}

Result<std::shared_ptr<Certificate>> Certificate::load(TlsFiles files) {
  const auto read = [files] { return read_pem_files(files); };
  std::shared_ptr<Certificate> certificate(new Certificate(std::move(files), read));
  VCP_TRY(certificate->reload());
  return certificate;
}

Result<> Certificate::reload() {
  const MutexLock reloading(reloading_);
  VCP_TRY_ASSIGN(const TlsPem pem, source_());
  VCP_TRY_ASSIGN(std::shared_ptr<TlsContext> loaded, load_tls(pem, names_));
  for (const auto& [name, chain] : pem.chains_by_name) {
    const TlsPem other{.chain = chain, .key = pem.key};
    VCP_TRY_ASSIGN(loaded->by_name[name], load_tls(other, names_));
  }
  ::SSL_CTX_set_cert_cb(loaded->context.native_handle(), select_certificate, loaded.get());
  const MutexLock lock(mutex_);
  context_ = std::move(loaded);
  return {};
}

std::shared_ptr<TlsContext> Certificate::context() const {
  const MutexLock lock(mutex_);
  return context_;
}

std::unique_ptr<Transport> make_tls_transport(Socket socket, std::shared_ptr<TlsContext> context) {
  return std::make_unique<TlsTransport>(std::move(socket), std::move(context));
}

}  // namespace vcp::http
