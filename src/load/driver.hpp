// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "channel.hpp"
#include "prepared.hpp"
#include "recorder.hpp"
#include "schedule.hpp"
#include "target.hpp"

namespace vcp::load {

/// How often timeouts and Ctrl-C are noticed.
inline constexpr std::chrono::milliseconds kWatchInterval{100};

/// The wait for outstanding responses after Ctrl-C, so that cleaning up does not overtake them.
inline constexpr std::chrono::seconds kGrace{2};

/// The limit on a response, or on one line of a batch's response.
inline constexpr std::size_t kMaxResponseBytes = std::size_t{1} << 30;

/// The reason for an outage in which the server kept its connections open.
inline constexpr const char* kSilence = "the server stopped answering";

/// Returns what is wrong with a response's body, if anything. The latency has been taken by then.
using BodyCheck =
    std::function<std::optional<Failure>(std::string_view body, Moment due, Moment answered)>;

/// Requests of one kind: what is sent, when, on how many connections, and what must come back.
struct Plan {
  std::string name;
  Prepared request;
  std::size_t connections = 1;
  Schedule::Bounds bounds = {};
  unsigned status = 200;
  BodyCheck check = {};
};

/// Carries out a plan. A connection has one request under way at a time; one that breaks is opened
/// anew. Everything runs on the thread of the io_context, which must not outlive the driver's work.
class Driver {
 public:
  Driver(Target& target, Plan plan);
  ~Driver();

  /// Opens the connections; blocks.
  [[nodiscard]] Result<> connect();

  /// Starts the clock. All is done when the io_context runs out of work.
  void start();

  [[nodiscard]] const Recorder& recorder() const { return recorder_; }

  /// Returns a number above that of every request that may have reached the server.
  [[nodiscard]] std::uint64_t numbers_used() const { return schedule_.taken(); }

  /// Returns whether the plan was abandoned, because the server had stopped answering.
  [[nodiscard]] bool has_given_up() const { return has_given_up_; }

 private:
  struct Lane;

  Async<void> serve(Lane& lane);
  Async<void> exchange(Lane& lane, const Ticket& ticket);
  Async<error_code> receive(Lane& lane);
  Async<Result<>> reconnect(Lane& lane);
  Async<void> watch();
  void judge(const Lane& lane, const Ticket& ticket, Moment sent);
  void lose(Lane& lane, const Ticket& ticket, Failure failure);
  void give_up_if_silent_since(Moment moment);
  void stop();
  void finish();

  Target& target_;
  Plan plan_;
  Schedule schedule_;
  Recorder recorder_;
  std::vector<std::unique_ptr<Lane>> lanes_;
  std::size_t serving_ = 0;
  Timer watch_timer_;
  Moment last_response_;
  std::optional<Moment> stopped_;
  bool has_given_up_ = false;
};

}  // namespace vcp::load
