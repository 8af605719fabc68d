// SPDX-License-Identifier: Apache-2.0
#include "serve.hpp"

#include <algorithm>
#include <boost/asio/basic_signal_set.hpp>
#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/co_spawn.hpp>
#include <chrono>
#include <csignal>
#include <functional>
#include <string>
#include <utility>

#include "vcp/base/logging.hpp"
#include "vcp/service/systemd.hpp"
#include "wakeup.hpp"

namespace vcp::node {

namespace {

/// Periodically reports the node's state to the recorder and to systemd. This also feeds systemd's
/// watchdog, which shows that the event loop is running.
Async<void> report_status_loop(const Agent& agent, Recorder& recorder) {
  using Timer = asio::basic_waitable_timer<std::chrono::steady_clock,
                                           asio::wait_traits<std::chrono::steady_clock>, Executor>;
  auto executor = co_await asio::this_coro::executor;
  const std::chrono::microseconds watchdog = systemd::watchdog_timeout();
  auto interval = std::chrono::microseconds(2'000'000);
  if (watchdog.count() > 0) {
    interval = std::min(interval, watchdog / 3);
  }
  bool ready = false;
  const auto started = std::chrono::steady_clock::now();
  while (true) {
    const AgentSummary summary = agent.summary();
    recorder.set_state(summary.state);
    if (summary.registered) recorder.set_node_id(summary.node_id);
    recorder.set_newer_version(summary.newer_version);
    // Startup fails if the coordinator rejects the node immediately, but not if it is unreachable:
    // a booting machine must not have to wait for it.
    if (!ready && (summary.registered || std::chrono::steady_clock::now() - started >= interval)) {
      systemd::notify("READY=1");
      ready = true;
    }
    const std::string status = "WATCHDOG=1\nSTATUS=" + std::to_string(summary.running) +
                               " running, " + std::to_string(summary.reported) +
                               " results so far; " + summary.state;
    systemd::notify(status);
    // The first registration usually takes milliseconds, and is shown as soon as it is done.
    Timer timer(executor, ready ? interval : interval / 20);
    co_await timer.async_wait(use_async);
  }
}

/// Calls `handle` every time that the signal arrives.
Async<void> watch_signal(int number, const std::function<void()>& handle) {
  auto executor = co_await asio::this_coro::executor;
  asio::basic_signal_set<Executor> signals(executor, number);
  while (true) {
    co_await signals.async_wait(use_async);
    handle();
  }
}

/// Calls `end` with the reason as soon as the node's time is up, or it has been idle for too long.
Async<void> watch_lifetime(const Agent& agent, const Lifetime& lifetime,
                           const std::function<void(const std::string&)>& end) {
  constexpr std::chrono::milliseconds kStep{200};
  auto executor = co_await asio::this_coro::executor;
  auto busy_at = Lifetime::Clock::now();
  std::uint64_t reported = 0;
  while (lifetime.stop_at || lifetime.idle_exit) {
    const auto now = Lifetime::Clock::now();
    const AgentSummary summary = agent.summary();
    // Short tasks come and go between two looks.
    if (std::exchange(reported, summary.reported) != summary.reported || summary.held > 0) {
      busy_at = now;
    }
    const bool is_late = lifetime.stop_at && now >= *lifetime.stop_at;
    if (is_late || (lifetime.idle_exit && now - busy_at >= *lifetime.idle_exit)) {
      end(is_late ? "its time limit is near" : "it has had no work for the time of --idle-exit");
      break;
    }
    co_await pause_for(executor, kStep);
  }
}

/// Keeps requests to stop from killing a node that is already cleaning up, which would leave its
/// files behind and make its job count as failed. Asio restores a signal's default action when the
/// last listener is destroyed, so this listener never is.
void ignore_requests_to_stop() {
  struct Listener {
    asio::io_context io;
    asio::basic_signal_set<Executor> signals{io.get_executor(), SIGTERM, SIGUSR1, SIGHUP};
  };
  [[gnu::used]] static const auto* const kListener = new Listener;
}

}  // namespace

Result<> serve(asio::io_context& io, Agent& agent, Recorder& recorder, OnHangup on_hangup,
               const Lifetime& lifetime) {
  asio::basic_signal_set<Executor> signals(io.get_executor(), SIGTERM, SIGINT);
  bool is_stopping = false;
  // A warning to stop is usually followed by SIGTERM, which must not cut the hand-over short.
  const std::function<void()> stop = [&] {
    if (std::exchange(is_stopping, true)) return;
    spdlog::info("stopping");
    systemd::notify("STOPPING=1");
    agent.stop();
  };
  signals.async_wait([&](const boost::system::error_code& ec, int) {
    if (ec) return;
    signals.clear();  // a second signal ends the program immediately
    stop();
  });
  const std::function<void()> handle_hangup = [&] {
    if (on_hangup == OnHangup::stop) return stop();
    spdlog::info("SIGHUP is ignored: restart the node to change its settings");
  };
  Result<> result;
  const std::function<void(const std::string&)> end_lifetime = [&](const std::string& reason) {
    if (is_stopping) return;
    spdlog::info("the node ends, because {}", reason);
    // A launcher must learn that more nodes like this one would not help.
    if (const AgentSummary summary = agent.summary(); summary.node_id.empty()) {
      result = fail(Code::unavailable, "the node never registered; it " + summary.state);
    }
    stop();
  };
  const auto rethrow = [](const std::exception_ptr& thrown) {
    if (thrown) std::rethrow_exception(thrown);
  };
  asio::co_spawn(io, watch_signal(SIGHUP, handle_hangup), rethrow);
  asio::co_spawn(io, watch_signal(SIGUSR1, stop), rethrow);
  asio::co_spawn(io, watch_lifetime(agent, lifetime, end_lifetime), rethrow);
  asio::co_spawn(io, report_status_loop(agent, recorder), rethrow);
  asio::co_spawn(io, agent.run(), [&](std::exception_ptr thrown, Result<> value) {
    if (thrown) std::rethrow_exception(thrown);
    if (!value) result = std::move(value);
    io.stop();
  });
  io.run();
  ignore_requests_to_stop();
  if (!result) systemd::notify("STATUS=has stopped; " + recorder.set_failure(result.error()));
  return result;
}

}  // namespace vcp::node
