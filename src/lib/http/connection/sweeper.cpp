// SPDX-License-Identifier: Apache-2.0
#include "sweeper.hpp"

#include <poll.h>
#include <sys/socket.h>

#include <boost/assert.hpp>

namespace vcp::http {
namespace {

std::int64_t wall_seconds_now() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::seconds>(now).count();
}

/// Shuts down only the read side, so that the connection can still send a timeout response.
void expire(Watch& watch, int descriptor) {
  watch.read_deadline = Watch::kNever;
  watch.expired = true;
  ::shutdown(descriptor, SHUT_RD);
}

}  // namespace

std::size_t Watch::end_long_poll() {
  const MutexLock lock(probing_);
  return long_poll_.exchange(LongPoll::none) == LongPoll::probed ? kProbe.size() : 0;
}

std::optional<short> Watch::awaited_events() const {
  const LongPoll long_poll = long_poll_;
  if (endless || long_poll == LongPoll::waiting) return POLLRDHUP;
  if (long_poll == LongPoll::probed) return 0;  // poll() always reports a reset.
  return std::nullopt;
}

/// A client that has closed only its sending side, as netcat does, looks like one that has gone,
/// but still wants its response. The first byte of the response tells them apart, because only a
/// client that has gone answers it with a reset.
void Watch::on_hang_up(short events) {
  if (endless) return closing.set();
  const MutexLock lock(probing_);
  if (long_poll_ == LongPoll::none) return;
  if (is_encrypted_ || (events & (POLLERR | POLLHUP)) != 0) {
    abandoned_.request_stop();
  } else if (::send(descriptor_, kProbe.data(), kProbe.size(), MSG_NOSIGNAL | MSG_DONTWAIT) > 0) {
    long_poll_ = LongPoll::probed;
  }
}

Sweeper::Sweeper(Executor executor, std::chrono::milliseconds period)
    : period_(period), wall_seconds_(wall_seconds_now()), timer_(executor) {}

void Sweeper::start() { arm(); }

void Sweeper::stop() {
  const MutexLock lock(timer_mutex_);
  stopped_ = true;
  timer_.cancel();
}

void Sweeper::arm() {
  const MutexLock lock(timer_mutex_);
  if (stopped_) return;
  timer_.expires_after(period_);
  timer_.async_wait([self = shared_from_this()](const boost::system::error_code& error) {
    if (error) return;
    self->sweep();
    self->arm();
  });
}

void Sweeper::join(Watch& watch) {
  const MutexLock lock(mutex_);
  watch.index_ = watches_.size();
  watches_.push_back(&watch);
}

void Sweeper::leave(Watch& watch) {
  const MutexLock lock(mutex_);
  BOOST_ASSERT(watches_[watch.index_] == &watch);
  watches_[watch.index_] = watches_.back();
  watches_[watch.index_]->index_ = watch.index_;
  watches_.pop_back();
}

std::size_t Sweeper::size() const {
  const MutexLock lock(mutex_);
  return watches_.size();
}

void Sweeper::sweep() {
  wall_seconds_ = wall_seconds_now();
  const std::int64_t now = steady_ms();
  const MutexLock lock(mutex_);
  for (Watch* watch : watches_) {
    if (watch->write_deadline <= now) {
      watch->write_deadline = Watch::kNever;
      ::shutdown(watch->descriptor_, SHUT_RDWR);
    } else if (watch->read_deadline <= now) {
      expire(*watch, watch->descriptor_);
    }
  }
  find_disconnected();
}

/// Checks the connections of all streams and long polls in one system call.
void Sweeper::find_disconnected() {
  std::vector<Watch*> waiting;
  std::vector<pollfd> sockets;
  for (Watch* watch : watches_) {
    const std::optional<short> events = watch->awaited_events();
    if (!events) continue;
    waiting.push_back(watch);
    sockets.push_back({.fd = watch->descriptor_, .events = *events, .revents = 0});
  }
  if (sockets.empty() || ::poll(sockets.data(), sockets.size(), 0) <= 0) return;
  for (std::size_t i = 0; i < sockets.size(); ++i) {
    if (sockets[i].revents != 0) waiting[i]->on_hang_up(sockets[i].revents);
  }
}

void Sweeper::drain() {
  const MutexLock lock(mutex_);
  for (Watch* watch : watches_) {
    if (watch->idle) ::shutdown(watch->descriptor_, SHUT_RD);
    watch->closing.set();
  }
}

void Sweeper::shutdown_all() {
  const MutexLock lock(mutex_);
  for (Watch* watch : watches_) {
    if (!watch->idle) {
      // Close with a reset, or a client whose upload has filled the window would wait for it to
      // open.
      const linger reset{.l_onoff = 1, .l_linger = 0};
      ::setsockopt(watch->descriptor_, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    }
    ::shutdown(watch->descriptor_, SHUT_RDWR);
    watch->closing.set();
  }
}

}  // namespace vcp::http
