// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <curl/curl.h>

#include <boost/asio/basic_waitable_timer.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "connecting.hpp"
#include "lookout.hpp"
#include "multi.hpp"
#include "proxy.hpp"
#include "trust.hpp"
#include "vcp/client/http.hpp"

namespace vcp::client {

/// One request on its way, without what its answer may ask for next.
class Transfer {
 public:
  /// `to` is where `request` goes; what is given by reference must outlive this.
  Transfer(std::shared_ptr<Multi> multi, Executor executor, const Url& to, const Request& request,
           const Sink* sink);
  ~Transfer();
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  /// By way of `proxy`, unless NO_PROXY has the server.
  void use_proxy(const Proxy& proxy);

  /// TLS needs it.
  void trust(const Authorities& authorities);

  /// Gives the request up once it is silent and `lookout` finds that another server has taken over.
  void watch_with(Lookout& lookout) { lookout_ = &lookout; }

  /// As Http::send(), but a redirect is a response.
  [[nodiscard]] Async<Result<Response>> run();

  /// Lets run() return an error.
  void break_off();

  /// Where the answer sends the request, as an absolute URL; empty if it does not.
  [[nodiscard]] std::string redirect() const;

 private:
  using Clock = std::chrono::steady_clock;
  using Timer = asio::basic_waitable_timer<Clock, asio::wait_traits<Clock>, Executor>;

  Async<void> perform();
  Async<void> look_out();
  Async<void> connect();
  [[nodiscard]] Clock::time_point next_look() const;
  void set_request(const Request& request);
  void set_body(const Request& request);
  Result<std::size_t> give(std::span<char> out);
  void add_header(std::string_view name, std::string_view value);
  void end(CURLcode code);
  void read_head();
  Result<> take(std::string_view part);
  [[nodiscard]] Error error_of(CURLcode code) const;

  // Called by libcurl.
  static curl_socket_t open_socket(void* self, curlsocktype purpose, curl_sockaddr* address);
  static int skip_connecting(void* self, curl_socket_t socket, curlsocktype purpose);
  static int before_sending(void* self, char*, char*, int, int);
  static std::size_t give_body(char* out, std::size_t one, std::size_t size, void* self);
  static int seek_in_body(void* self, curl_off_t offset, int origin);
  static std::size_t on_body(char* data, std::size_t one, std::size_t size, void* self);
  static int on_progress(void* self, curl_off_t, curl_off_t received, curl_off_t, curl_off_t sent);

  std::shared_ptr<Multi> multi_;
  const Url& to_;
  const Request& request_;
  const Sink* sink_;
  Timer timer_;
  CURL* easy_;
  curl_slist* headers_ = nullptr;
  std::string words_;  // libcurl's, on a failure

  // A new connection is made by us: libcurl tries addresses of the same family one after the other.
  std::vector<Connecting::Address> addresses_;  // that it found for the server, or its proxy
  std::optional<Connecting> connecting_;
  curl_socket_t socket_ = CURL_SOCKET_BAD;  // for libcurl to go on with

  Lookout* lookout_ = nullptr;
  Clock::time_point last_look_;
  Clock::time_point last_moved_;
  curl_off_t moved_bytes_ = 0;
  std::uint64_t given_ = 0;  // of a body that libcurl calls for
  int times_sent_ = 0;
  std::uint64_t body_bytes_ = 0;
  std::optional<CURLcode> ended_;
  std::optional<Error> error_;  // ours, where it is not libcurl's
  Response response_;
};

}  // namespace vcp::client
