// SPDX-License-Identifier: Apache-2.0
#include "wakeup.hpp"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/experimental/concurrent_channel.hpp>

namespace vcp::node {

namespace {

using Timer = asio::basic_waitable_timer<std::chrono::steady_clock,
                                         asio::wait_traits<std::chrono::steady_clock>, Executor>;

using BaseChannel =
    asio::experimental::concurrent_channel<Executor, void(boost::system::error_code)>;

constexpr auto kToTuple = asio::as_tuple(use_async);

}  // namespace

struct Wakeup::Channel : BaseChannel {
  using BaseChannel::BaseChannel;
};

Wakeup::Wakeup(Executor executor) : channel_(std::make_shared<Channel>(executor, 1)) {}

void Wakeup::notify() { channel_->try_send(boost::system::error_code()); }

Async<void> Wakeup::wait(std::chrono::milliseconds at_most) {
  // The timer's handler keeps the channel alive, since it may run after this object is destroyed.
  auto channel = channel_;
  Timer timer(channel->get_executor(), at_most);
  timer.async_wait([channel](const boost::system::error_code& ec) {
    if (!ec) channel->try_send(boost::system::error_code());
  });
  co_await channel->async_receive(kToTuple);
}

Async<void> pause_for(Executor executor, std::chrono::milliseconds time) {
  Timer timer(executor, time);
  co_await timer.async_wait(use_async);
}

Async<void> pause_unless(Executor executor, std::chrono::milliseconds time,
                         std::function<bool()> over) {
  constexpr std::chrono::seconds kStep{1};
  const auto until = std::chrono::steady_clock::now() + time;
  Timer timer(executor);
  while (std::chrono::steady_clock::now() < until && !over()) {
    timer.expires_at(std::min(until, std::chrono::steady_clock::now() + kStep));
    co_await timer.async_wait(use_async);
  }
}

}  // namespace vcp::node
