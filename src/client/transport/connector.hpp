// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/basic_stream_socket.hpp>
#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/generic/stream_protocol.hpp>
#include <chrono>
#include <memory>
#include <vector>

#include "vcp/base/async.hpp"
#include "vcp/base/result.hpp"

namespace vcp::client {

/// Connects to whichever of a server's addresses responds first, following "Happy Eyeballs" (RFC
/// 8305). Starts another attempt every 250 ms, or immediately when one is refused. A dead address
/// therefore costs only 250 ms, even if others belong to the same family.
class Connector {
 public:
  using Clock = std::chrono::steady_clock;
  using Address = asio::generic::stream_protocol::endpoint;

  explicit Connector(Executor executor);

  /// Returns a connected descriptor, which the caller must close. Fails with `io` and the reason if
  /// all addresses refuse, or with `timed_out` if none responds by `until`. Call it only once.
  [[nodiscard]] Async<Result<int>> run(std::vector<Address> addresses, Clock::time_point until);

  /// Makes run() return an error.
  void cancel();

 private:
  using Timer = asio::basic_waitable_timer<Clock, asio::wait_traits<Clock>, Executor>;
  using Socket = asio::basic_stream_socket<asio::generic::stream_protocol, Executor>;
  struct State;

  static void start(const std::shared_ptr<State>& state, const Address& address);

  std::shared_ptr<State> state_;  // shared with handlers, which may outlive this object
};

}  // namespace vcp::client
