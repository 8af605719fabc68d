// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <boost/asio/basic_waitable_timer.hpp>
#include <chrono>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <stop_token>
#include <string_view>
#include <vector>

#include "vcp/base/async.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/base/system/signal.hpp"

namespace vcp::http {

/// Returns the time on the steady clock, in milliseconds.
[[nodiscard]] inline std::int64_t steady_ms() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

/// The state that a connection shares with the sweeper: its deadlines, and the descriptor to shut
/// down if the peer misses one. The connection sets the deadlines, and the sweeper checks them.
class Watch {
 public:
  static constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

  /// Every response begins with these bytes.
  static constexpr std::string_view kProbe = "H";

  Watch(int descriptor, bool is_encrypted) : descriptor_(descriptor), is_encrypted_(is_encrypted) {}

  /// Returns the token that is stopped if the client disconnects during a long poll.
  [[nodiscard]] std::stop_token abandoned() const { return abandoned_.get_token(); }

  /// Starts a long poll. All earlier output must have been sent.
  void begin_long_poll() { long_poll_ = LongPoll::waiting; }

  /// Ends a long poll, and returns how many bytes of its response have already been sent.
  [[nodiscard]] std::size_t end_long_poll();

  std::atomic<std::int64_t> read_deadline = kNever;   ///< in steady_ms() time
  std::atomic<std::int64_t> write_deadline = kNever;  ///< in steady_ms() time
  std::atomic<bool> idle = false;     ///< between requests, so draining may close it
  std::atomic<bool> endless = false;  ///< a stream is waiting for a disconnect
  std::atomic<bool> expired = false;  ///< the read deadline passed; reads now end
  Signal closing;                     ///< set on drain or when the client disconnects

 private:
  friend class Sweeper;
  enum class LongPoll : std::uint8_t { none, waiting, probed };

  /// Returns the poll() events that concern a waiting stream or long poll, or nothing without one.
  [[nodiscard]] std::optional<short> awaited_events() const;
  void on_hang_up(short events);

  const int descriptor_;
  const bool is_encrypted_;
  Mutex probing_;  ///< keeps the probe and the response apart
  std::atomic<LongPoll> long_poll_ = LongPoll::none;
  std::stop_source abandoned_;
  std::size_t index_ = 0;
};

/// Enforces the timeouts of all connections with one coarse timer instead of one timer each. It
/// shuts down the socket of a connection that is too slow, which wakes the connection's coroutine
/// on whichever thread runs it. Thread-safe.
class Sweeper : public std::enable_shared_from_this<Sweeper> {
 public:
  Sweeper(Executor executor, std::chrono::milliseconds period);

  /// Starts sweeping once per period, until stop() is called.
  void start();
  void stop();

  /// Registers a connection before its first operation. Call leave() before closing its descriptor.
  void join(Watch& watch);
  void leave(Watch& watch);
  [[nodiscard]] std::size_t size() const;

  /// Closes idle connections and signals streams to end. Call repeatedly until size() is 0.
  void drain();

  /// Shuts down all connections immediately.
  void shutdown_all();

  /// Returns the time of the last sweep, in seconds since 1970.
  [[nodiscard]] std::int64_t wall_seconds() const {
    return wall_seconds_.load(std::memory_order_relaxed);
  }

 private:
  using Timer = asio::basic_waitable_timer<std::chrono::steady_clock,
                                           asio::wait_traits<std::chrono::steady_clock>, Executor>;

  void arm();
  void sweep();
  void find_disconnected() VCP_REQUIRES(mutex_);

  const std::chrono::milliseconds period_;
  std::atomic<std::int64_t> wall_seconds_;
  mutable Mutex mutex_;
  std::vector<Watch*> watches_ VCP_GUARDED_BY(mutex_);
  Mutex timer_mutex_;
  Timer timer_ VCP_GUARDED_BY(timer_mutex_);
  bool stopped_ VCP_GUARDED_BY(timer_mutex_) = false;
};

}  // namespace vcp::http
