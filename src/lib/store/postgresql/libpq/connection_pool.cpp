// SPDX-License-Identifier: Apache-2.0
#include "connection_pool.hpp"

#include "vcp/base/try.hpp"

namespace vcp::store {

Result<Connection> ConnectionPool::take(WaitPolicy wait_policy) {
  if (std::optional<Connection> idle = take_idle(wait_policy)) return std::move(*idle);
  MutexLock lock(mutex_);
  Endpoint endpoint = last_;
  lock.unlock();
  Result<Connection> opened = Connection::open(url_, std::move(wait_policy), endpoint);
  lock.lock();
  cannot_connect_ = !opened;
  if (opened) last_ = std::move(endpoint);
  return opened;
}

std::optional<Connection> ConnectionPool::take_idle(WaitPolicy wait_policy) {
  const MutexLock lock(mutex_);
  if (idle_.empty()) return std::nullopt;
  Connection connection = std::move(idle_.back());
  idle_.pop_back();
  connection.set_wait_policy(std::move(wait_policy));
  return connection;
}

void ConnectionPool::give_back(Connection connection) {
  const MutexLock lock(mutex_);
  idle_.push_back(std::move(connection));
}

void ConnectionPool::close_idle() {
  const MutexLock lock(mutex_);
  idle_.clear();
}

Result<> ConnectionPool::use(WaitPolicy wait_policy,
                             const std::function<Result<>(Connection&)>& work) {
  VCP_TRY_ASSIGN(Connection connection, take(std::move(wait_policy)));
  Result<> done = work(connection);
  if (done) {
    give_back(std::move(connection));
  } else {
    close_idle();
  }
  return done;
}

}  // namespace vcp::store
