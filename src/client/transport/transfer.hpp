// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <curl/curl.h>

#include <boost/asio/basic_waitable_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "takeover_probe.hpp"
#include "transport/connector.hpp"
#include "transport/multi.hpp"
#include "transport/proxy.hpp"
#include "vcp/client/http.hpp"
#include "vcp/client/trust.hpp"

namespace vcp::client {

/// A single HTTP request in flight. Does not follow redirects.
class Transfer {
 public:
  /// Creates a transfer of `request` to the server `to`. Both, and `sink`, must outlive it.
  Transfer(std::shared_ptr<Multi> multi, Executor executor, const Url& to, const Request& request,
           const Sink* sink);
  ~Transfer();
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  /// Adds a header. An empty value suppresses the header, even one that libcurl sends by default.
  void add_header(std::string_view name, std::string_view value);

  /// Connects only to addresses that pass `filter`. If none does, run() fails with `forbidden`.
  void connect_only_to(AddressFilter filter) { address_filter_ = std::move(filter); }

  /// Routes the request through `proxy`, unless NO_PROXY lists the server.
  void use_proxy(const Proxy& proxy);

  /// Sets the trusted certificate authorities. Required for TLS. They must outlive the connection.
  void trust(Authorities& authorities);

  /// Abandons the request if it stalls and `probe` finds that another server has taken over.
  void watch_with(TakeoverProbe& probe) { probe_ = &probe; }

  /// Sends the request like Http::send(), but returns a redirect as a response.
  [[nodiscard]] Async<Result<Response>> run();

  /// Makes run() return an error.
  void cancel();

  /// Returns the absolute URL that the response redirects to, or "" if it is not a redirect.
  [[nodiscard]] std::string redirect() const;

 private:
  using Clock = std::chrono::steady_clock;
  using Timer = asio::basic_waitable_timer<Clock, asio::wait_traits<Clock>, Executor>;

  Async<void> perform();
  Async<void> check_for_takeover();
  Async<void> connect();
  [[nodiscard]] Clock::time_point next_probe_time() const;
  void set_request(const Request& request);
  void set_body(const Request& request);
  Result<std::size_t> read_body(std::span<char> out);
  void end(CURLcode code);
  void read_head();
  Result<> take(std::string_view part);
  Result<> pass_on(std::string_view part);
  [[nodiscard]] Error error_of(CURLcode code) const;

  // Called by libcurl.
  static curl_socket_t open_socket(void* self, curlsocktype purpose, curl_sockaddr* address);
  static int skip_connecting(void* self, curl_socket_t socket, curlsocktype purpose);
  static int before_sending(void* self, char*, char*, int, int);
  static std::size_t on_read(char* out, std::size_t one, std::size_t size, void* self);
  static int seek_in_body(void* self, curl_off_t offset, int origin);
  static std::size_t on_body(char* data, std::size_t one, std::size_t size, void* self);
  static int on_progress(void* self, curl_off_t, curl_off_t received, curl_off_t, curl_off_t sent);

  std::shared_ptr<Multi> multi_;
  const Url& to_;
  const Request& request_;
  const Sink* sink_;
  const Authorities* authorities_ = nullptr;
  Timer timer_;
  CURL* easy_;
  curl_slist* headers_ = nullptr;
  std::string error_buffer_;  // libcurl's error buffer

  // We open new connections ourselves, because libcurl tries same-family addresses one at a time.
  std::vector<Connector::Address> addresses_;  // resolved by libcurl for the server or its proxy
  AddressFilter address_filter_;
  std::optional<Connector> connector_;
  curl_socket_t socket_ = CURL_SOCKET_BAD;  // connected, and not yet handed to libcurl

  TakeoverProbe* probe_ = nullptr;
  Clock::time_point last_probe_;
  Clock::time_point last_activity_;
  curl_off_t moved_bytes_ = 0;
  std::uint64_t body_offset_ = 0;  // read position in a streamed request body
  int times_sent_ = 0;
  std::uint64_t body_bytes_ = 0;
  std::optional<CURLcode> ended_;
  std::optional<Error> error_;  // our own error, which takes precedence over libcurl's
  Response response_;
};

}  // namespace vcp::client
