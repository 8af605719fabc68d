// SPDX-License-Identifier: Apache-2.0
#include "multi.hpp"

#include <boost/asio/posix/basic_stream_descriptor.hpp>
#include <new>
#include <utility>

namespace vcp::client {

namespace {

/// Servers close connections after a minute of idleness, so stop reusing them well before that.
constexpr long kKeepIdleSeconds = 30;
constexpr long kMaxIdleConnections = 8;

/// Initialises libcurl, which must happen once per process.
struct Library {
  Library() { curl_global_init(CURL_GLOBAL_DEFAULT); }
};

}  // namespace

/// A socket owned by libcurl. The object exists while libcurl is waiting for events on the socket.
class Multi::Socket : public std::enable_shared_from_this<Socket> {
 public:
  Socket(Multi& owner, curl_socket_t descriptor)
      : owner_(&owner), descriptor_(owner.executor_, descriptor) {}

  void wait_for(int events) {
    wanted_ = events;
    if ((wanted_ & CURL_POLL_IN) != 0) start(CURL_CSELECT_IN, descriptor_.wait_read, reading_);
    if ((wanted_ & CURL_POLL_OUT) != 0) start(CURL_CSELECT_OUT, descriptor_.wait_write, writing_);
  }

  /// Stops watching the socket without closing it. libcurl closes it.
  void release() {
    owner_ = nullptr;
    descriptor_.release();
  }

 private:
  using Descriptor = asio::posix::basic_stream_descriptor<Executor>;

  void start(int event, Descriptor::wait_type type, bool& waiting) {
    if (std::exchange(waiting, true)) return;
    descriptor_.async_wait(
        type, [self = shared_from_this(), event, &waiting](const boost::system::error_code& ec) {
          waiting = false;
          self->on_event(ec ? CURL_CSELECT_ERR : event);
        });
  }

  void on_event(int event) {
    const bool wanted = event == CURL_CSELECT_ERR || (wanted_ & event) != 0;
    if (owner_ != nullptr && wanted) owner_->act(descriptor_.native_handle(), event);
    if (owner_ != nullptr) wait_for(wanted_);
  }

  Multi* owner_;
  Descriptor descriptor_;
  int wanted_ = CURL_POLL_NONE;
  bool reading_ = false;
  bool writing_ = false;
};

static_assert(CURL_POLL_IN == CURL_CSELECT_IN && CURL_POLL_OUT == CURL_CSELECT_OUT);

Multi::Multi(Executor executor) : executor_(executor), timer_(std::make_shared<Timer>(executor)) {
  static const Library library;
  multi_ = curl_multi_init();
  if (multi_ == nullptr) throw std::bad_alloc();
  curl_multi_setopt(multi_, CURLMOPT_SOCKETFUNCTION, &Multi::watch);
  curl_multi_setopt(multi_, CURLMOPT_SOCKETDATA, this);
  curl_multi_setopt(multi_, CURLMOPT_TIMERFUNCTION, &Multi::set_timer);
  curl_multi_setopt(multi_, CURLMOPT_TIMERDATA, this);
  curl_multi_setopt(multi_, CURLMOPT_MAXCONNECTS, kMaxIdleConnections);
}

Multi::~Multi() {
  curl_multi_cleanup(multi_);
  for (const auto& [descriptor, socket] : sockets_) socket->release();
  timer_->cancel();
}

void Multi::add(CURL* easy, Done done) {
  curl_easy_setopt(easy, CURLOPT_MAXAGE_CONN, kKeepIdleSeconds);
  done_.emplace(easy, std::move(done));
  curl_multi_add_handle(multi_, easy);
  act(CURL_SOCKET_TIMEOUT, 0);  // start now instead of waiting for libcurl's timer
}

void Multi::remove(CURL* easy) {
  curl_multi_remove_handle(multi_, easy);
  done_.erase(easy);
}

int Multi::watch(CURL* /*easy*/, curl_socket_t descriptor, int what, void* self, void* /*socket*/) {
  auto& multi = *static_cast<Multi*>(self);
  auto found = multi.sockets_.find(descriptor);
  if (what == CURL_POLL_REMOVE) {
    if (found == multi.sockets_.end()) return 0;
    found->second->release();
    multi.sockets_.erase(found);
    return 0;
  }
  if (found == multi.sockets_.end()) {
    auto socket = std::make_shared<Socket>(multi, descriptor);
    found = multi.sockets_.emplace(descriptor, std::move(socket)).first;
  }
  found->second->wait_for(what);
  return 0;
}

int Multi::set_timer(CURLM* /*multi*/, long wait_ms, void* self) {
  auto& multi = *static_cast<Multi*>(self);
  if (wait_ms < 0) {
    multi.timer_->cancel();
    return 0;
  }
  multi.timer_->expires_after(std::chrono::milliseconds(wait_ms));
  multi.timer_->async_wait(
      [&multi, timer = std::weak_ptr(multi.timer_)](const boost::system::error_code& ec) {
        // The timer is destroyed along with the Multi. If it was rescheduled, it is not due yet.
        const auto alive = timer.lock();
        if (ec || !alive || alive->expiry() > Timer::clock_type::now()) return;
        multi.act(CURL_SOCKET_TIMEOUT, 0);
      });
  return 0;
}

void Multi::act(curl_socket_t descriptor, int events) {
  int running = 0;
  curl_multi_socket_action(multi_, descriptor, events, &running);
  int left = 0;
  while (const CURLMsg* message = curl_multi_info_read(multi_, &left)) {
    if (message->msg != CURLMSG_DONE) continue;
    if (auto found = done_.find(message->easy_handle); found != done_.end()) {
      found->second(message->data.result);
    }
  }
}

}  // namespace vcp::client
