// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <curl/curl.h>

#include <boost/asio/basic_waitable_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <unordered_map>

#include "vcp/base/async.hpp"

namespace vcp::client {

/// Runs libcurl transfers on an io_context by driving their sockets and timers. Connections stay
/// open for later transfers. Use it only from the thread that runs the io_context.
class Multi {
 public:
  using Done = std::function<void(CURLcode)>;

  explicit Multi(Executor executor);
  ~Multi();
  Multi(const Multi&) = delete;
  Multi& operator=(const Multi&) = delete;

  /// Starts a transfer; `done` is called once it has ended, possibly from within add().
  void add(CURL* easy, Done done);

  /// Removes a transfer. Must be called for every added transfer, whether or not it has ended.
  void remove(CURL* easy);

 private:
  class Socket;
  using Timer = asio::basic_waitable_timer<std::chrono::steady_clock,
                                           asio::wait_traits<std::chrono::steady_clock>, Executor>;

  static int watch(CURL* easy, curl_socket_t descriptor, int what, void* self, void* socket);
  static int set_timer(CURLM* multi, long wait_ms, void* self);
  void act(curl_socket_t descriptor, int events);

  Executor executor_;
  CURLM* multi_;
  std::shared_ptr<Timer> timer_;  // lets a pending handler detect that this object was destroyed
  std::unordered_map<curl_socket_t, std::shared_ptr<Socket>> sockets_;
  std::unordered_map<CURL*, Done> done_;
};

}  // namespace vcp::client
