// SPDX-License-Identifier: Apache-2.0
#include "postgresql/connection_pool.hpp"

namespace vcp::store {

Result<Connection> ConnectionPool::take(Patience patience) {
  if (std::optional<Connection> idle = take_idle(patience)) return std::move(*idle);
  std::unique_lock lock(mutex_);
  Endpoint endpoint = last_;
  lock.unlock();
  Result<Connection> opened = Connection::open(url_, std::move(patience), endpoint);
  lock.lock();
  cannot_connect_ = !opened;
  if (opened) last_ = std::move(endpoint);
  return opened;
}

std::optional<Connection> ConnectionPool::take_idle(Patience patience) {
  const std::lock_guard lock(mutex_);
  if (idle_.empty()) return std::nullopt;
  Connection connection = std::move(idle_.back());
  idle_.pop_back();
  connection.set_patience(std::move(patience));
  return connection;
}

void ConnectionPool::give_back(Connection connection) {
  const std::lock_guard lock(mutex_);
  idle_.push_back(std::move(connection));
}

void ConnectionPool::close_idle() {
  const std::lock_guard lock(mutex_);
  idle_.clear();
}

Result<> ConnectionPool::use(Patience patience, const std::function<Result<>(Connection&)>& work) {
  Result<Connection> connection = take(std::move(patience));
  if (!connection) return std::unexpected(connection.error());
  Result<> done = work(*connection);
  if (done) {
    give_back(std::move(*connection));
  } else {
    close_idle();
  }
  return done;
}

}  // namespace vcp::store
