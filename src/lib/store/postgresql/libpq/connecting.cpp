// SPDX-License-Identifier: Apache-2.0
#include "connecting.hpp"

#include <netdb.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <deque>
#include <future>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "postgresql/database_error.hpp"

namespace vcp::store {
namespace {

using SteadyClock = std::chrono::steady_clock;
using Resolved = Result<std::vector<Endpoint>>;

/// The delay after starting an attempt before the next address is tried in parallel.
constexpr std::chrono::milliseconds kHeadStart{200};
constexpr std::chrono::seconds kConnectTimeout{10};
constexpr int kConnectPollMs = 10;

std::string connect_failure(const Endpoint& endpoint, std::string_view cause) {
  return "connection to server at \"" + endpoint.host + "\"" +
         (endpoint.port.empty() ? "" : ", port " + endpoint.port) +
         " failed: " + std::string(cause) + "\n";
}

Resolved resolve(const Endpoint& named, int flags) {
  addrinfo hints{};
  hints.ai_flags = flags;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(named.host.c_str(), nullptr, &hints, &found); error != 0) {
    const std::string cause = ::gai_strerror(error);
    return fail(Code::unavailable,
                connect_failure(named, "could not translate host name to address: " + cause));
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owned(found, ::freeaddrinfo);
  std::vector<Endpoint> endpoints;
  for (const addrinfo* at = found; at != nullptr; at = at->ai_next) {
    std::array<char, NI_MAXHOST> address{};
    if (::getnameinfo(at->ai_addr, at->ai_addrlen, address.data(), NI_MAXHOST, nullptr, 0,
                      NI_NUMERICHOST) == 0) {
      endpoints.push_back({.host = named.host, .address = address.data(), .port = named.port});
    }
  }
  return endpoints;
}

/// Starts resolving the host name on a detached thread, because getaddrinfo cannot be interrupted.
std::future<Resolved> start_resolving(const Endpoint& endpoint) {
  std::promise<Resolved> promise;
  std::future<Resolved> future = promise.get_future();
  const std::string& host = endpoint.host;
  if (!endpoint.address.empty() || host.empty() || host.starts_with('/') || host.starts_with('@')) {
    promise.set_value(std::vector{endpoint});
  } else if (Resolved numeric = resolve(endpoint, AI_NUMERICHOST)) {
    promise.set_value(std::move(numeric));
  } else {
    std::thread([endpoint, promise = std::move(promise)]() mutable {
      promise.set_value(resolve(endpoint, 0));
    }).detach();
  }
  return future;
}

/// A set of overlapping connection attempts. The first to succeed wins.
class ConnectRace {
 public:
  ConnectRace(const DatabaseUrl& url, Endpoint& last) : url_(url), last_(last) {
    for (const Endpoint& endpoint : url.endpoints()) lookups_.push_back(start_resolving(endpoint));
    // Wait briefly for the lookups, so that the addresses are tried in the configured order.
    const SteadyClock::time_point until = SteadyClock::now() + kHeadStart;
    for (const std::future<Resolved>& lookup : lookups_) lookup.wait_until(until);
  }

  Result<LibpqConnection> run(const WaitPolicy& wait_policy) {
    const SteadyClock::time_point begun = SteadyClock::now();
    while (!lookups_.empty() || !untried_.empty() || !attempts_.empty()) {
      collect_addresses();
      if (!untried_.empty() && SteadyClock::now() >= next_start_) start_next();
      if (LibpqConnection connected = advance()) return connected;
      const SteadyClock::duration waited = SteadyClock::now() - begun;
      if (waited >= kConnectTimeout || !wait_policy(waited)) break;
    }
    for (const Attempt& attempt : attempts_) {
      failures_ += connect_failure(attempt.endpoint, "no answer in time");
    }
    if (!lookups_.empty()) failures_ += "could not translate host name in time";
    return database_error(url_.printable(failures_));
  }

 private:
  struct Attempt {
    Endpoint endpoint;
    LibpqConnection connection;
    PostgresPollingStatusType status = PGRES_POLLING_WRITING;
  };

  void collect_addresses() {
    for (std::future<Resolved>& lookup : lookups_) {
      if (lookup.wait_for(std::chrono::seconds(0)) != std::future_status::ready) continue;
      const Resolved resolved = lookup.get();
      if (!resolved) {
        failures_ += resolved.error().message;
        continue;
      }
      for (const Endpoint& endpoint : *resolved) {
        untried_.insert(endpoint == last_ ? untried_.begin() : untried_.end(), endpoint);
      }
    }
    std::erase_if(lookups_, [](const auto& lookup) { return !lookup.valid(); });
  }

  void start_next() {
    Attempt attempt{.endpoint = std::move(untried_.front()), .connection = nullptr};
    untried_.pop_front();
    attempt.connection.reset(PQconnectStart(url_.connection_string(attempt.endpoint).c_str()));
    if (PQstatus(attempt.connection.get()) == CONNECTION_BAD) {
      failures_ += PQerrorMessage(attempt.connection.get());
      return;
    }
    // libpq would print the server's notices on standard error.
    PQsetNoticeReceiver(attempt.connection.get(), [](void*, const PGresult*) {}, nullptr);
    attempts_.push_back(std::move(attempt));
    next_start_ = SteadyClock::now() + kHeadStart;
  }

  /// Polls the sockets briefly. Returns an established connection, or null if there is none yet.
  LibpqConnection advance() {
    std::vector<pollfd> sockets;
    sockets.reserve(attempts_.size());
    for (const Attempt& attempt : attempts_) {
      const short events = attempt.status == PGRES_POLLING_READING ? POLLIN : POLLOUT;
      sockets.push_back({.fd = PQsocket(attempt.connection.get()), .events = events, .revents = 0});
    }
    if (::poll(sockets.data(), sockets.size(), kConnectPollMs) <= 0) return nullptr;
    for (std::size_t i = 0; i < sockets.size(); ++i) {
      Attempt& attempt = attempts_[i];
      if (sockets[i].revents == 0) continue;
      attempt.status = PQconnectPoll(attempt.connection.get());
      if (attempt.status == PGRES_POLLING_OK) {
        last_ = attempt.endpoint;
        return std::move(attempt.connection);
      }
      if (attempt.status != PGRES_POLLING_FAILED) continue;
      failures_ += PQerrorMessage(attempt.connection.get());
      next_start_ = {};
    }
    std::erase_if(attempts_, [](const auto& each) { return each.status == PGRES_POLLING_FAILED; });
    return nullptr;
  }

  const DatabaseUrl& url_;
  Endpoint& last_;
  std::vector<std::future<Resolved>> lookups_;
  std::deque<Endpoint> untried_;
  std::vector<Attempt> attempts_;
  SteadyClock::time_point next_start_;
  std::string failures_;
};

}  // namespace

Result<LibpqConnection> connect_to_primary(const DatabaseUrl& url, Endpoint& last,
                                           const WaitPolicy& wait_policy) {
  return ConnectRace(url, last).run(wait_policy);
}

}  // namespace vcp::store
