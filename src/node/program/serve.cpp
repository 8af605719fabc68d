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

/// Calls `handle` for every SIGHUP. A terminal that closes may cause several.
Async<void> watch_hangups(const std::function<void()>& handle) {
  auto executor = co_await asio::this_coro::executor;
  asio::basic_signal_set<Executor> hangups(executor, SIGHUP);
  while (true) {
    co_await hangups.async_wait(use_async);
    handle();
  }
}

}  // namespace

Result<> serve(asio::io_context& io, Agent& agent, Recorder& recorder, OnHangup on_hangup) {
  asio::basic_signal_set<Executor> signals(io.get_executor(), SIGTERM, SIGINT);
  bool is_stopping = false;
  const auto stop = [&] {
    if (std::exchange(is_stopping, true)) return;
    spdlog::info("stopping");
    systemd::notify("STOPPING=1");
    signals.clear();  // a second signal ends the program immediately
    agent.stop();
  };
  signals.async_wait([&](const boost::system::error_code& ec, int) {
    if (!ec) stop();
  });
  const std::function<void()> handle_hangup = [&] {
    if (on_hangup == OnHangup::stop) return stop();
    spdlog::info("SIGHUP is ignored: restart the node to change its settings");
  };
  const auto rethrow = [](const std::exception_ptr& thrown) {
    if (thrown) std::rethrow_exception(thrown);
  };
  asio::co_spawn(io, watch_hangups(handle_hangup), rethrow);
  asio::co_spawn(io, report_status_loop(agent, recorder), rethrow);
  Result<> result;
  asio::co_spawn(io, agent.run(), [&](std::exception_ptr thrown, Result<> value) {
    if (thrown) std::rethrow_exception(thrown);
    result = std::move(value);
    io.stop();
  });
  io.run();
  if (!result) systemd::notify("STATUS=has stopped; " + recorder.set_failure(result.error()));
  return result;
}

}  // namespace vcp::node
