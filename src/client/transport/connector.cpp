// SPDX-License-Identifier: Apache-2.0
#include "connector.hpp"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <iterator>
#include <optional>
#include <utility>

namespace vcp::client {

namespace {

constexpr std::chrono::milliseconds kStagger{250};

/// Reorders addresses to alternate between families, starting with that of the first address.
std::vector<Connector::Address> interleave_families(
    const std::vector<Connector::Address>& addresses) {
  const auto is_of_first = [family = addresses.front().protocol().family()](const auto& address) {
    return address.protocol().family() == family;
  };
  std::vector<Connector::Address> first;
  std::vector<Connector::Address> others;
  std::ranges::partition_copy(addresses, std::back_inserter(first), std::back_inserter(others),
                              is_of_first);
  std::vector<Connector::Address> turns;
  for (std::size_t i = 0; turns.size() < addresses.size(); ++i) {
    if (i < first.size()) turns.push_back(first[i]);
    if (i < others.size()) turns.push_back(others[i]);
  }
  return turns;
}

}  // namespace

struct Connector::State {
  explicit State(Executor executor) : timer(executor) {}

  Timer timer;
  std::vector<Socket> sockets;  ///< in address order; must not be moved while connecting
  std::optional<std::size_t> connected;
  std::size_t refused = 0;
  boost::system::error_code reason;
  bool cancelled = false;
};

Connector::Connector(Executor executor) : state_(std::make_shared<State>(executor)) {}

Async<Result<int>> Connector::run(std::vector<Address> addresses, Clock::time_point until) {
  constexpr auto kWoken = asio::as_tuple(use_async);
  const std::shared_ptr<State> state = state_;
  if (addresses.empty()) co_return fail(Code::io, "it has no address");
  addresses = interleave_families(addresses);
  state->sockets.reserve(addresses.size());
  while (!state->connected && !state->cancelled && state->refused < addresses.size()) {
    if (Clock::now() >= until) {
      state->sockets.clear();
      co_return fail(Code::timed_out, "timed out");
    }
    const std::size_t tried = state->sockets.size();
    if (tried < addresses.size()) start(state, addresses[tried]);
    const bool more = tried + 1 < addresses.size();
    state->timer.expires_at(more ? std::min(until, Clock::now() + kStagger) : until);
    co_await state->timer.async_wait(kWoken);
  }
  std::optional<int> descriptor;
  if (state->connected) descriptor = state->sockets[*state->connected].release();
  state->sockets.clear();
  if (descriptor) co_return *descriptor;
  co_return fail(Code::io, state->cancelled ? "the connection attempt was cancelled"
                                            : state->reason.message());
}

void Connector::start(const std::shared_ptr<State>& state, const Address& address) {
  const std::size_t index = state->sockets.size();
  state->sockets.emplace_back(state->timer.get_executor());
  state->sockets.back().async_connect(address,
                                      [state, index](const boost::system::error_code& error) {
                                        if (state->connected) return;
                                        if (error) {
                                          ++state->refused;
                                          state->reason = error;
                                        } else {
                                          state->connected = index;
                                        }
                                        state->timer.cancel();
                                      });
}

void Connector::cancel() {
  state_->cancelled = true;
  state_->timer.cancel();
}

}  // namespace vcp::client
