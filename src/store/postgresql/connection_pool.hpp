// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "postgresql/connection.hpp"

namespace vcp::store {

/// Opens a coordinator's connections, and keeps those that are idle. Any thread.
class ConnectionPool {
 public:
  explicit ConnectionPool(std::string url) : url_(std::move(url)) {}

  /// Returns the connection that was used last, or a new one.
  [[nodiscard]] Result<Connection> take(Patience patience);
  [[nodiscard]] std::optional<Connection> take_idle(Patience patience);

  /// Keeps a connection that works and is outside a transaction.
  void give_back(Connection connection);

  /// Closes the idle connections. Call it when one has failed, since the others probably will too.
  void close_idle();

  /// Runs `work` with a connection. If it fails, closing the connection ends its transaction.
  [[nodiscard]] Result<> use(Patience patience, const std::function<Result<>(Connection&)>& work);

  /// Returns whether the last attempt to open a connection failed.
  [[nodiscard]] bool cannot_connect() const { return cannot_connect_; }

 private:
  const std::string url_;
  std::atomic<bool> cannot_connect_ = false;
  std::mutex mutex_;
  Endpoint last_;
  std::vector<Connection> idle_;
};

}  // namespace vcp::store
