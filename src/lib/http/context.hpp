// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "admission/limiter.hpp"
#include "admission/open_requests.hpp"
#include "admission/router.hpp"
#include "admission/token_hash.hpp"
#include "connection/sweeper.hpp"
#include "request_id.hpp"
#include "vcp/http/server.hpp"

namespace vcp::http {

/// State shared by all connections of a server.
struct Context {
  Context(ServerOptions with, Router routes, Authenticator who,
          std::function<void(const Observation&)> observer, std::shared_ptr<Sweeper> sweeps,
          Random& random)
      : options(std::move(with)),
        router(std::move(routes)),
        authenticate(std::move(who)),
        observe(std::move(observer)),
        sweeper(std::move(sweeps)),
        request_ids(random),
        open_requests(options.max_connections) {
    if (options.rates.per_token > 0) token_limiter.emplace(options.rates.per_token);
    if (options.rates.per_address > 0) address_limiter.emplace(options.rates.per_address);
  }

  const ServerOptions options;
  const Router router;
  const Authenticator authenticate;
  const std::function<void(const Observation&)> observe;
  const std::shared_ptr<Sweeper> sweeper;
  RequestIds request_ids;
  OpenRequests open_requests;
  std::optional<Limiter> token_limiter;
  std::optional<Limiter> address_limiter;
  std::atomic<bool> draining = false;
};

/// The client at the other end of a connection.
struct Peer {
  std::string text;  ///< the address
  bool loopback = false;
  std::uint64_t rate_key = 0;  ///< the IPv4 address, or the /64 prefix of an IPv6 address
  TokenHash token_hash = {};
};

}  // namespace vcp::http
