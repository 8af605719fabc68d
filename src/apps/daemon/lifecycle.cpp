// SPDX-License-Identifier: Apache-2.0
#include "lifecycle.hpp"

#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/basic_signal_set.hpp>
#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/co_spawn.hpp>
#include <csignal>
#include <iostream>
#include <thread>

#include "node_changes.hpp"
#include "service/systemd.hpp"
#include "vcp/api/api.hpp"
#include "vcp/base/file.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/version.hpp"

namespace vcp::daemon {
namespace {

namespace fs = std::filesystem;
using SignalSet = asio::basic_signal_set<Executor>;
using Timer = asio::basic_waitable_timer<std::chrono::steady_clock,
                                         asio::wait_traits<std::chrono::steady_clock>, Executor>;

constexpr std::chrono::milliseconds kBetweenLooksAtLead{50};

/// Whoever leads no more has nothing to say: those who wait are to ask the next leader soon.
constexpr std::chrono::milliseconds kDrainWithoutLead{500};

void rethrow(const std::exception_ptr& thrown) {
  if (thrown) std::rethrow_exception(thrown);
}

std::string summary(const coordinator::Statistics& now) {
  return std::to_string(now.active.pending) + " tasks pending, " +
         std::to_string(now.active.running) + " running, " + std::to_string(now.ended.completed) +
         " completed";
}

/// Returns the start of the status line: the names of witnesses that have raised an alarm.
std::string alarm_summary(const Witnesses& witnesses) {
  std::string text;
  for (const api::WitnessStatus& witness : witnesses.status()) {
    if (witness.alarm) text += "ALARM from witness " + witness.name + "; ";
  }
  return text;
}

}  // namespace

Result<> make_data_dir(const fs::path& directory) {
  std::error_code error;
  const bool fresh = fs::create_directories(directory, error);
  if (!error && fresh) fs::permissions(directory, fs::perms::owner_all, error);
  if (error) return fail(Code::io, directory.string() + ": " + error.message());
  if (::access(directory.c_str(), W_OK | X_OK) != 0) {
    return fail(Code::io, directory.string() + ": " + std::generic_category().message(errno));
  }
  return {};
}

http::Authenticator trusting(http::Authenticator authenticate) {
  return [authenticate = std::move(authenticate)](
             const std::optional<Digest>& token) -> std::optional<http::Principal> {
    if (token) return authenticate(token);
    return http::Principal{
        .role = http::Role::admin, .owner = "default", .token_id = {}, .subject = {}};
  };
}

std::size_t Lifecycle::connections() const {
  const http::Server* const server = server_;
  return server ? server->connections() : 0;
}

Result<End> Lifecycle::serve(const Serving& serving) {
  Result<End> outcome;
  asio::co_spawn(io_, live(serving), [&](const std::exception_ptr& thrown, Result<End> ended) {
    rethrow(thrown);
    outcome = std::move(ended);
    io_.stop();
  });
  {
    std::vector<std::jthread> threads;
    for (std::uint32_t i = 1; i < serving.io_threads; ++i) {
      threads.emplace_back([this] { io_.run(); });
    }
    io_.run();
  }
  return outcome;
}

Async<Result<End>> Lifecycle::live(const Serving& serving) {
  server_ = &serving.server;
  asio::co_spawn(io_, watch_signals(serving.server), rethrow);
  const Result<> secured = co_await ensure_admin_token(serving.admin_token_file);
  if (!secured) co_return std::unexpected(secured.error());
  if (serving.local_agent) {
    asio::co_spawn(io_, run_local_agent(*serving.local_agent), rethrow);
  } else {
    local_agent_ended_.set();
  }
  std::function<std::string()> status = [this, &serving] {
    return alarm_summary(serving.witnesses) + summary(coordinator_.statistics());
  };
  asio::co_spawn(io_, inform_systemd(std::move(status)), rethrow);
  if (serving.lead) asio::co_spawn(io_, watch_lead(*serving.lead), rethrow);
  asio::co_spawn(io_, log_nodes(coordinator_.views().events), rethrow);
  serving.server.start();
  spdlog::info("vcpd {} serves {}", kVersion, serving.server.url());
  std::cout << "listening on " << serving.server.url() << std::endl;
  systemd::notify("READY=1");

  co_await stop_.wait();
  draining_ = true;
  systemd::notify("STOPPING=1");
  spdlog::info("stopping: no new requests");
  if (serving.local_agent) serving.local_agent->stop();
  coordinator_.close();
  const bool deposed = !told_to_stop_;
  const auto drain_timeout = deposed ? kDrainWithoutLead : serving.drain_timeout;
  co_await serving.server.drain(drain_timeout);
  co_await local_agent_ended_.wait();
  const Result<> durable = co_await coordinator_.durable_now();
  if (deposed) co_return told_to_stop_ ? End::told_to_stop : End::leads_no_more;
  spdlog::info("stopped");
  // What failed earlier was taken back, so that all of the rest may well be durable.
  if (const auto failure = coordinator_.failure()) co_return std::unexpected(*failure);
  if (!durable) co_return std::unexpected(durable.error());
  co_return End::told_to_stop;
}

Async<Result<>> Lifecycle::ensure_admin_token(const fs::path& file) {
  if (fs::exists(file)) {
    const auto token = coordinator_.views().tokens.authenticate(
        sha256(first_line(file).value_or("")), coordinator_.clock().now());
    if (token && http::parse_role(token->role) == http::Role::admin) co_return Result<>{};
    spdlog::warn("{} does not hold an administrator's token: a new one is made", file.string());
  }
  const auto secret = co_await api::make_admin_token(coordinator_);
  if (!secret) co_return std::unexpected(secret.error());
  spdlog::info("the administrator's token is in {}", file.string());
  co_return replace_file(file, *secret);
}

/// SIGTERM and SIGINT stop, SIGHUP reads the certificate again.
Async<void> Lifecycle::watch_signals(http::Server& server) {
  SignalSet signals(io_.get_executor(), SIGTERM, SIGINT, SIGHUP);
  while (true) {
    const int number = co_await signals.async_wait(use_async);
    if (number != SIGHUP) {
      told_to_stop_ = true;
      stop_.set();
      continue;
    }
    timespec now{};
    ::clock_gettime(CLOCK_MONOTONIC, &now);
    const auto microseconds = std::uint64_t{1'000'000} * static_cast<std::uint64_t>(now.tv_sec) +
                              static_cast<std::uint64_t>(now.tv_nsec) / 1'000;
    systemd::notify("RELOADING=1\nMONOTONIC_USEC=" + std::to_string(microseconds));
    if (const Result<> reloaded = server.reload_tls(); !reloaded) {
      spdlog::error("the old certificate stays: {}", reloaded.error().message);
    } else {
      spdlog::info("the certificate was read again");
    }
    systemd::notify("READY=1");
  }
}

Async<void> Lifecycle::watch_lead(const store::SharedStore::Lead& lead) {
  Timer timer(io_.get_executor());
  while (lead.holds()) {
    timer.expires_after(kBetweenLooksAtLead);
    co_await timer.async_wait(use_async);
  }
  spdlog::warn("this coordinator does not lead any more");
  stop_.set();
}

Async<void> inform_systemd(std::function<std::string()> status) {
  const std::chrono::microseconds watchdog = systemd::watchdog_timeout();
  auto interval = std::chrono::microseconds(5'000'000);
  if (watchdog.count() > 0) {
    systemd::notify("WATCHDOG_USEC=" + std::to_string(watchdog.count()));
    interval = std::min(interval, watchdog / 3);
  }
  const Executor executor = co_await asio::this_coro::executor;
  while (true) {
    const std::string state = "WATCHDOG=1\nSTATUS=" + status();
    systemd::notify(state);
    Timer timer(executor, interval);
    co_await timer.async_wait(use_async);
  }
}

Async<void> Lifecycle::run_local_agent(agent::Agent& agent) {
  const Result<> ended = co_await agent.run();
  if (!ended) spdlog::error("the local node stopped: {}", ended.error().message);
  local_agent_ended_.set();
}

}  // namespace vcp::daemon
