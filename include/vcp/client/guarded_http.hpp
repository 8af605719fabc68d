// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "vcp/client/allowed_hosts.hpp"
#include "vcp/client/http.hpp"

namespace vcp::client {

struct Authorities;
class Multi;
class Transfer;

/// An HTTP client for URLs that untrusted users have chosen. It calls only allowed hosts, connects
/// to the very address that it has checked, and uses neither proxies nor redirects. Use it only
/// from the thread that runs the io_context.
class GuardedHttp {
 public:
  struct Options {
    AllowedHosts hosts = {};
    std::chrono::milliseconds timeout = {};  ///< for a whole request, from resolving the name on
    std::shared_ptr<Authorities> authorities = {};

    /// Loads the system's certificate authorities, plus those in `ca_file` if it is not empty. Must
    /// be called before the options are used.
    [[nodiscard]] Result<> trust(const std::string& ca_file);
  };

  using Headers = std::vector<std::pair<std::string_view, std::string>>;

  GuardedHttp(asio::io_context& io, Options options);

  /// Sends a request, and returns the head of the response. Fails like Http::send, or with
  /// `forbidden` if the host or all its addresses are not allowed.
  [[nodiscard]] Async<Result<Response>> send(std::string_view url, Request request,
                                             const Headers& headers);

  /// Makes all current and future requests return an error.
  void close();

 private:
  Executor executor_;
  Options options_;
  std::shared_ptr<Multi> multi_;
  std::unordered_set<Transfer*> active_;
  bool is_closed_ = false;
};

}  // namespace vcp::client
