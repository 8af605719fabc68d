// SPDX-License-Identifier: Apache-2.0
#include "transfer.hpp"

#include <netdb.h>
#include <openssl/x509_vfy.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/as_tuple.hpp>
#include <new>
#include <utility>

#include "vcp/base/cause.hpp"
#include "vcp/base/text/user_agent.hpp"
#include "vcp/base/version.hpp"
#include "vcp/client/response.hpp"
#include "vcp/client/tls_advice.hpp"

namespace vcp::client {

namespace {

/// The timeout for name resolution, for connecting, and for the TLS handshake.
constexpr std::chrono::milliseconds kConnectTimeout{15'000};

/// The connect timeout when there are other servers to try. It allows TCP three attempts.
constexpr std::chrono::milliseconds kFailoverConnectTimeout{4'000};

/// How long a transfer may stall before the other servers are probed, and the probe interval.
constexpr std::chrono::seconds kFirstProbeDelay{2};
constexpr std::chrono::seconds kProbeInterval{3};

constexpr auto kToTuple = asio::as_tuple(use_async);

/// A foreign server that sends less than this, for twice the request's timeout, has stalled.
constexpr long kLeastBytesPerSecond = 1'024;

/// The limit for a body that is not a success, which is kept in memory.
constexpr std::size_t kMaxErrorBytes = 16 << 20;

std::string response_header(CURL* easy, const char* name) {
  curl_header* header = nullptr;
  const bool found = curl_easy_header(easy, name, 0, CURLH_HEADER, -1, &header) == CURLHE_OK;
  return found ? header->value : "";
}

CURLcode apply_authorities(CURL* /*easy*/, void* context, void* authorities) {
  static_cast<Authorities*>(authorities)->apply_to(*static_cast<SSL_CTX*>(context));
  return CURLE_OK;
}

std::optional<IpAddress> ip_address_of(const Connector::Address& address) {
  std::array<char, NI_MAXHOST> text{};
  const int failed = ::getnameinfo(address.data(), static_cast<socklen_t>(address.size()),
                                   text.data(), NI_MAXHOST, nullptr, 0, NI_NUMERICHOST);
  return failed != 0 ? std::nullopt : parse_ip_address(text.data());
}

}  // namespace

Transfer::Transfer(std::shared_ptr<Multi> multi, Executor executor, const Url& to,
                   const Request& request, const Sink* sink)
    : multi_(std::move(multi)),
      to_(to),
      request_(request),
      sink_(sink),
      timer_(executor),
      easy_(curl_easy_init()),
      error_buffer_(CURL_ERROR_SIZE, '\0') {
  if (easy_ == nullptr) throw std::bad_alloc();
  curl_easy_setopt(easy_, CURLOPT_ERRORBUFFER, error_buffer_.data());
  curl_easy_setopt(easy_, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(easy_, CURLOPT_QUICK_EXIT, 1L);  // do not wait for a pending DNS lookup
  curl_easy_setopt(easy_, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(easy_, CURLOPT_HTTP_VERSION, CURL_HTTP_VERSION_1_1);
  curl_easy_setopt(easy_, CURLOPT_PATH_AS_IS, 1L);
  curl_easy_setopt(easy_, CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(kConnectTimeout.count()));
  curl_easy_setopt(easy_, CURLOPT_OPENSOCKETFUNCTION, &Transfer::open_socket);
  curl_easy_setopt(easy_, CURLOPT_OPENSOCKETDATA, this);
  curl_easy_setopt(easy_, CURLOPT_SOCKOPTFUNCTION, &Transfer::skip_connecting);
  curl_easy_setopt(easy_, CURLOPT_PREREQFUNCTION, &Transfer::before_sending);
  curl_easy_setopt(easy_, CURLOPT_PREREQDATA, this);
  curl_easy_setopt(easy_, CURLOPT_WRITEFUNCTION, &Transfer::on_body);
  curl_easy_setopt(easy_, CURLOPT_WRITEDATA, this);
  curl_easy_setopt(easy_, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(easy_, CURLOPT_XFERINFOFUNCTION, &Transfer::on_progress);
  curl_easy_setopt(easy_, CURLOPT_XFERINFODATA, this);
  set_request(request);
}

Transfer::~Transfer() {
  multi_->remove(easy_);
  curl_easy_cleanup(easy_);
  curl_slist_free_all(headers_);
  if (socket_ != CURL_SOCKET_BAD) ::close(socket_);
}

void Transfer::set_request(const Request& request) {
  const std::string url = to_.origin() + to_.path + request.target;
  curl_easy_setopt(easy_, CURLOPT_URL, url.c_str());
  if (request.verb != Verb::get) {
    set_body(request);
    curl_easy_setopt(easy_, CURLOPT_CUSTOMREQUEST, to_string(request.verb));
  }
  add_header("User-Agent", std::string(kUserAgentPrefix).append(kVersion));
  add_header("Content-Type", request.content_type);
  if (!request.bearer.empty()) {
    add_header("Authorization", "Bearer " + std::string(request.bearer));
  }
  if (!request.idempotency_key.empty()) add_header("Idempotency-Key", request.idempotency_key);
  for (const auto& [name, value] : request.headers) add_header(name, value);
  if (request.offset > 0) add_header("Range", "bytes=" + std::to_string(request.offset) + "-");
  if (request.is_foreign) {
    const auto window = std::chrono::ceil<std::chrono::seconds>(2 * request.timeout);
    curl_easy_setopt(easy_, CURLOPT_LOW_SPEED_LIMIT, kLeastBytesPerSecond);
    curl_easy_setopt(easy_, CURLOPT_LOW_SPEED_TIME, static_cast<long>(window.count()));
  }
}

void Transfer::set_body(const Request& request) {
  const std::uint64_t size = request.body.size() + (request.rest ? request.rest->size : 0);
  curl_easy_setopt(easy_, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(size));
  if (request.rest == nullptr) {
    // A null pointer would make libcurl use the read callback.
    curl_easy_setopt(easy_, CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.data());
    return;
  }
  curl_easy_setopt(easy_, CURLOPT_POST, 1L);
  curl_easy_setopt(easy_, CURLOPT_READFUNCTION, &Transfer::on_read);
  curl_easy_setopt(easy_, CURLOPT_READDATA, this);
  curl_easy_setopt(easy_, CURLOPT_SEEKFUNCTION, &Transfer::seek_in_body);
  curl_easy_setopt(easy_, CURLOPT_SEEKDATA, this);
}

void Transfer::add_header(std::string_view name, std::string_view value) {
  std::string line(name);
  line.append(value.empty() ? ":" : ": ").append(value);
  curl_slist* longer = curl_slist_append(headers_, line.c_str());
  if (longer == nullptr) throw std::bad_alloc();
  headers_ = longer;
  curl_easy_setopt(easy_, CURLOPT_HTTPHEADER, headers_);
}

void Transfer::use_proxy(const Proxy& proxy) {
  response_.proxy = proxy.variable;
  curl_easy_setopt(easy_, CURLOPT_PROXY, proxy.url.c_str());
}

void Transfer::trust(Authorities& authorities) {
  authorities_ = &authorities;
  curl_easy_setopt(easy_, CURLOPT_CAINFO, nullptr);
  curl_easy_setopt(easy_, CURLOPT_CAPATH, nullptr);
  curl_easy_setopt(easy_, CURLOPT_SSLVERSION, CURL_SSLVERSION_TLSv1_2);
  curl_easy_setopt(easy_, CURLOPT_SSL_CTX_FUNCTION, &apply_authorities);
  curl_easy_setopt(easy_, CURLOPT_SSL_CTX_DATA, &authorities);
  // With a fingerprint, the handshake checks kCoordinatorName instead of the URL's host.
  if (authorities.fingerprint) curl_easy_setopt(easy_, CURLOPT_SSL_VERIFYHOST, 0L);
}

Async<Result<Response>> Transfer::run() {
  co_await perform();
  while (*ended_ == CURLE_COULDNT_CONNECT && !addresses_.empty() && !error_) {
    co_await connect();
    if (!error_) co_await perform();
  }
  if (error_) co_return std::unexpected(std::move(*error_));
  if (*ended_ != CURLE_OK) co_return std::unexpected(error_of(*ended_));
  read_head();
  if (!to_.tls && asks_for_tls(response_)) {
    co_return fail(Code::invalid,
                   "cannot reach " + to_.origin() + ": its port expects TLS" + scheme_advice(to_));
  }
  co_return std::move(response_);
}

/// Runs the transfer in libcurl until it completes, fails or times out.
Async<void> Transfer::perform() {
  ended_.reset();
  error_buffer_.front() = '\0';
  last_activity_ = Clock::now();
  multi_->add(easy_, [this](CURLcode code) { end(code); });
  while (!ended_) {
    timer_.expires_at(std::min(last_activity_ + request_.timeout, next_probe_time()));
    co_await timer_.async_wait(kToTuple);
    if (!ended_ && Clock::now() >= next_probe_time()) co_await check_for_takeover();
    if (!ended_ && Clock::now() >= last_activity_ + request_.timeout) end(CURLE_OPERATION_TIMEDOUT);
  }
  multi_->remove(easy_);
}

Transfer::Clock::time_point Transfer::next_probe_time() const {
  if (probe_ == nullptr) return Clock::time_point::max();
  return std::max(last_activity_ + kFirstProbeDelay, last_probe_ + kProbeInterval);
}

/// Probes for a new leader. The transfer continues meanwhile, and cancels the probe if it ends.
Async<void> Transfer::check_for_takeover() {
  last_probe_ = Clock::now();
  const bool taken_over = co_await probe_->check();
  if (!taken_over || ended_ || last_activity_ > last_probe_) co_return;
  error_ = Error{
      .code = Code::timed_out,
      .message = to_.origin() + " is not responding, and another coordinator is now the leader"};
  end(CURLE_OPERATION_TIMEDOUT);
}

Async<void> Transfer::connect() {
  const std::chrono::milliseconds timeout =
      std::min(probe_ == nullptr ? kConnectTimeout : kFailoverConnectTimeout, request_.timeout);
  connector_.emplace(timer_.get_executor());
  auto addresses = std::exchange(addresses_, {});
  const bool has_proxy = !response_.proxy.empty();  // The addresses may then be the proxy's.
  std::erase_if(addresses, [this, has_proxy](const Connector::Address& address) {
    return address_filter_ && !address_filter_(has_proxy ? std::nullopt : ip_address_of(address));
  });
  if (addresses.empty()) {
    error_ =
        Error{.code = Code::forbidden,
              .message = to_.host + (has_proxy ? " has an unknown address, because a proxy is set"
                                               : " resolves to an address that is not allowed")};
    co_return;
  }
  auto connected = co_await connector_->run(std::move(addresses), Clock::now() + timeout);
  if (connected) {
    socket_ = *connected;
  } else if (!error_) {
    error_ = std::move(connected.error());
    error_->message = "cannot reach " + to_.origin() + ": " + error_->message;
    if (!response_.proxy.empty()) {
      error_->message += " (" + std::string(response_.proxy) + " is set)";
    }
  }
}

void Transfer::end(CURLcode code) {
  ended_ = code;
  timer_.cancel();
  if (probe_ != nullptr) probe_->cancel();
}

void Transfer::cancel() {
  error_ = Error{.code = Code::io, .message = "the request was cancelled"};
  end(CURLE_ABORTED_BY_CALLBACK);
  if (connector_) connector_->cancel();
}

std::string Transfer::redirect() const {
  long status = 0;
  curl_easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &status);
  if (status / 100 != 3) return "";  // Recent versions of libcurl also report a 201's Location.
  const char* url = nullptr;
  curl_easy_getinfo(easy_, CURLINFO_REDIRECT_URL, &url);
  return url != nullptr ? url : "";
}

void Transfer::read_head() {
  long status = 0;
  const char* content_type = nullptr;
  curl_off_t retry_after = 0;
  curl_easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &status);
  curl_easy_getinfo(easy_, CURLINFO_CONTENT_TYPE, &content_type);
  curl_easy_getinfo(easy_, CURLINFO_RETRY_AFTER, &retry_after);
  response_.status = static_cast<unsigned>(status);
  response_.content_type = content_type != nullptr ? content_type : "";
  if (retry_after > 0) response_.retry_after = std::chrono::seconds(retry_after);
  response_.etag = response_header(easy_, "ETag");
  response_.content_encoding = response_header(easy_, "Content-Encoding");
}

/// Hands our connected socket to libcurl, if we have one. Otherwise records the address and fails,
/// which makes libcurl try the next address and so reveal all of them.
curl_socket_t Transfer::open_socket(void* self, curlsocktype /*purpose*/, curl_sockaddr* address) {
  auto& transfer = *static_cast<Transfer*>(self);
  if (transfer.socket_ != CURL_SOCKET_BAD) return std::exchange(transfer.socket_, CURL_SOCKET_BAD);
  transfer.addresses_.emplace_back(&address->addr, address->addrlen, address->protocol);
  return CURL_SOCKET_BAD;
}

int Transfer::skip_connecting(void* /*self*/, curl_socket_t /*socket*/, curlsocktype /*purpose*/) {
  return CURL_SOCKOPT_ALREADY_CONNECTED;
}

/// Prevents libcurl from resending a request that is not idempotent. libcurl resends automatically
/// when a reused connection turns out to be closed.
int Transfer::before_sending(void* self, char* /*to*/, char* /*from*/, int /*port*/, int /*port*/) {
  auto& transfer = *static_cast<Transfer*>(self);
  transfer.last_activity_ = Clock::now();
  if (++transfer.times_sent_ == 1 || is_idempotent(transfer.request_)) return CURL_PREREQFUNC_OK;
  transfer.error_ =
      Error{.code = Code::io, .message = transfer.to_.origin() + " closed the connection"};
  return CURL_PREREQFUNC_ABORT;
}

std::size_t Transfer::on_read(char* out, std::size_t /*one*/, std::size_t size, void* self) {
  auto& transfer = *static_cast<Transfer*>(self);
  auto given = transfer.read_body({out, size});
  if (!given) {
    transfer.error_ = std::move(given.error());
    return CURL_READFUNC_ABORT;
  }
  transfer.body_offset_ += *given;
  return *given;
}

/// Copies the next part of the request body into `out`.
Result<std::size_t> Transfer::read_body(std::span<char> out) {
  const std::string_view body = request_.body;
  if (body_offset_ < body.size()) return body.copy(out.data(), out.size(), body_offset_);
  const std::uint64_t offset = body_offset_ - body.size();
  if (offset == request_.rest->size) return 0;
  auto count = request_.rest->read(offset, out);
  if (count && *count == 0) return fail(Code::io, "the data shrank while it was being sent");
  return count;
}

/// Rewinds the body. libcurl starts over when a reused connection turns out to be closed.
int Transfer::seek_in_body(void* self, curl_off_t offset, int origin) {
  if (origin != SEEK_SET) return CURL_SEEKFUNC_CANTSEEK;
  static_cast<Transfer*>(self)->body_offset_ = static_cast<std::uint64_t>(offset);
  return CURL_SEEKFUNC_OK;
}

std::size_t Transfer::on_body(char* data, std::size_t /*one*/, std::size_t size, void* self) {
  auto& transfer = *static_cast<Transfer*>(self);
  if (auto taken = transfer.take({data, size}); !taken) {
    transfer.error_ = std::move(taken.error());
    return 0;
  }
  return size;
}

Result<> Transfer::take(std::string_view part) {
  if (body_bytes_ == 0) {
    read_head();
    if (request_.head != nullptr) *request_.head = response_;
  }
  body_bytes_ += part.size();
  if (body_bytes_ > request_.max_body_bytes) {
    // A long error page says nothing about the size of the real response.
    const Code code = response_.status / 100 == 2 ? Code::too_large : Code::unavailable;
    return fail(code, "the response from " + to_.origin() + " has more than " +
                          std::to_string(request_.max_body_bytes) + " bytes");
  }
  const bool succeeded = request_.is_foreign ? response_.status / 100 == 2 : is_success(response_);
  if (sink_ != nullptr && succeeded) return pass_on(part);
  if (!succeeded && response_.body.size() > kMaxErrorBytes) {
    return fail(Code::unavailable, to_.origin() + " sends an endless error page");
  }
  response_.body.append(part);
  return {};
}

/// Gives the sink those of the latest bytes that lie at or after the requested offset.
Result<> Transfer::pass_on(std::string_view part) {
  const std::uint64_t before = body_bytes_ - part.size();
  if (response_.status == 200) {  // The server has ignored the range, if there was one.
    if (body_bytes_ <= request_.offset) return {};
    if (before < request_.offset) part.remove_prefix(request_.offset - before);
  } else if (response_.status == 206 && before == 0 &&
             !response_header(easy_, "Content-Range")
                  .starts_with("bytes " + std::to_string(request_.offset) + "-")) {
    return fail(Code::unavailable, to_.origin() + " sends another range than the requested one");
  }
  return (*sink_)(part);
}

int Transfer::on_progress(void* self, curl_off_t /*expected*/, curl_off_t received,
                          curl_off_t /*to_send*/, curl_off_t sent) {
  auto& transfer = *static_cast<Transfer*>(self);
  if (received + sent != std::exchange(transfer.moved_bytes_, received + sent)) {
    transfer.last_activity_ = Clock::now();
  }
  return 0;
}

Error Transfer::error_of(CURLcode code) const {
  const std::string words = error_buffer_.substr(0, error_buffer_.find('\0'));
  const std::string why = words.empty() ? curl_easy_strerror(code) : words;
  long connect_status = 0;  // the proxy's response to CONNECT
  curl_easy_getinfo(easy_, CURLINFO_HTTP_CONNECTCODE, &connect_status);
  if (connect_status != 0 && connect_status / 100 != 2) {
    return {.code = connect_status == 407 ? Code::invalid : Code::unavailable,
            .message = "cannot reach " + to_.origin() + ": " +
                       proxy_error_message(response_.proxy, static_cast<unsigned>(connect_status))};
  }
  const bool has_fingerprint = authorities_ != nullptr && authorities_->fingerprint;
  switch (code) {
    case CURLE_PEER_FAILED_VERIFICATION: {
      long verdict = X509_V_OK;
      curl_easy_getinfo(easy_, CURLINFO_SSL_VERIFYRESULT, &verdict);
      std::string problem = has_fingerprint
                                ? authority_problem(to_, verdict, *authorities_->fingerprint)
                                : certificate_problem(to_, verdict);
      // The advice that follows the problem is meant for clients of a coordinator.
      if (request_.is_foreign) problem.resize(std::min(problem.find(';'), problem.size()));
      return fail(Code::invalid, Cause::certificate, std::move(problem)).error();
    }
    case CURLE_OPERATION_TIMEDOUT:
      return {.code = Code::timed_out, .message = to_.origin() + ": timed out"};
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY:
      return {.code = Code::malformed, .message = to_.origin() + " does not speak HTTP: " + why};
    default: {
      // Detect the symptoms of using TLS with a plain HTTP server, or vice versa.
      const bool takes_other = to_.tls ? is_non_tls_response(why) : code == CURLE_GOT_NOTHING;
      if (takes_other && has_fingerprint) {
        return {.code = Code::io,
                .message = "cannot reach " + to_.origin() +
                           ": it answers without TLS, although the mesh has its own authority; was "
                           "vcpd restarted without --auto-tls?"};
      }
      return {.code = Code::io,
              .message = "cannot reach " + to_.origin() + ": " + why +
                         (takes_other ? scheme_advice(to_) : "")};
    }
  }
}

}  // namespace vcp::client
