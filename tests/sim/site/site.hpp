// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <memory>

#include "sim/bucket/object_store.hpp"
#include "sim/promises/promises.hpp"
#include "sim/schedule.hpp"
#include "sim/server.hpp"

namespace vcp::sim {

/// The environment in which the coordinator runs, including its faults.
class Site {
 public:
  virtual ~Site() = default;

  /// Starts the site. Must be called first.
  virtual void start() = 0;

  /// Delivers a request by calling `act` with the server that accepts it: now, later or never.
  virtual void deliver(std::function<void(Server&)> act) = 0;

  /// Injects a random fault.
  virtual void fail() = 0;

  /// Stops injecting faults.
  virtual void calm_down() = 0;

  /// Returns the server that currently accepts requests, or null.
  [[nodiscard]] virtual Server* serving() = 0;

  /// Restarts the server from its stored state.
  virtual void restart() = 0;

  /// Returns how many times a server was lost.
  [[nodiscard]] virtual std::size_t crashes() const = 0;
};

/// The dependencies of a site.
struct Ground {
  Schedule& schedule;
  Random& random;         ///< for fault injection
  Random& server_random;  ///< for the server's random choices
  Promises& promises;
  std::filesystem::path directory;  ///< for content files
  ObjectStore* bucket;              ///< null unless the content is in a bucket
  server::Options options;
  std::function<void(Server&)> booted;  ///< called before a server runs its first command

  [[nodiscard]] Duration up_to(std::uint64_t milliseconds) const {
    return Duration(1 + random.below(milliseconds));
  }
};

/// Creates a site with one server and a local disk.
[[nodiscard]] std::unique_ptr<Site> make_single_site(const Ground& ground);

/// Creates a site with two servers that share a database.
[[nodiscard]] std::unique_ptr<Site> make_shared_site(const Ground& ground);

}  // namespace vcp::sim
