// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "connection.hpp"
#include "vcp/base/system/mutex.hpp"

namespace vcp::store {

/// Opens a coordinator's database connections and keeps idle ones for reuse. Thread-safe.
class ConnectionPool {
 public:
  explicit ConnectionPool(std::string url) : url_(std::move(url)) {}

  /// Returns the most recently used idle connection, or opens a new one.
  [[nodiscard]] Result<Connection> take(WaitPolicy wait_policy);
  [[nodiscard]] std::optional<Connection> take_idle(WaitPolicy wait_policy);

  /// Returns a connection to the pool. It must be healthy and not inside a transaction.
  void give_back(Connection connection);

  /// Closes the idle connections. Call after a failure, since they will probably fail too.
  void close_idle();

  /// Runs `work` with a connection. On failure, closes it, which aborts its transaction.
  [[nodiscard]] Result<> use(WaitPolicy wait_policy,
                             const std::function<Result<>(Connection&)>& work);

  /// Returns whether the last attempt to open a connection failed.
  [[nodiscard]] bool cannot_connect() const { return cannot_connect_; }

 private:
  const std::string url_;
  std::atomic<bool> cannot_connect_ = false;
  Mutex mutex_;
  Endpoint last_ VCP_GUARDED_BY(mutex_);
  std::vector<Connection> idle_ VCP_GUARDED_BY(mutex_);
};

}  // namespace vcp::store
