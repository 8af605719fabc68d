// SPDX-License-Identifier: Apache-2.0
#include "lifecycle.hpp"

#include <unistd.h>

#include <algorithm>
#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/co_spawn.hpp>
#include <iostream>
#include <stop_token>
#include <thread>

#include "node_changes.hpp"
#include "tokens/routes/tokens.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"
#include "vcp/base/version.hpp"
#include "vcp/client/token.hpp"

namespace vcp::daemon {
namespace {

namespace fs = std::filesystem;
using Timer = asio::basic_waitable_timer<std::chrono::steady_clock,
                                         asio::wait_traits<std::chrono::steady_clock>, Executor>;

constexpr std::chrono::milliseconds kLeadershipCheckInterval{50};

/// After losing leadership, drain quickly so that clients retry at the new leader.
constexpr std::chrono::milliseconds kDrainWithoutLead{500};

/// Enough for the last commits, because a shared store shortens its waits when the server stops.
constexpr std::chrono::seconds kSharedStopTimeoutAfterDrain{10};

/// Enough for the local node's grace period and final reports, and for closing the store.
constexpr std::chrono::seconds kStopTimeoutAfterDrain{35};

void rethrow(const std::exception_ptr& thrown) {
  if (thrown) std::rethrow_exception(thrown);
}

std::string summary(const server::Statistics& now) {
  return std::to_string(now.active.pending) + " tasks pending, " +
         std::to_string(now.active.running) + " running, " + std::to_string(now.ended.completed) +
         " completed";
}

/// Returns the start of the status line: the witnesses that raised an alarm or forgot the log.
std::string alarm_summary(const Witnesses& witnesses) {
  std::string text;
  for (const rest::WitnessStatus& witness : witnesses.status()) {
    if (witness.alarm) text += "ALARM from witness " + witness.name + "; ";
    if (witness.forgot) text += "witness " + witness.name + " forgot the log; ";
  }
  return text;
}

std::string failure_summary(const server::Coordinator& coordinator) {
  const Result<> writable = coordinator.can_write();
  return writable ? "" : "cannot write: " + writable.error().message + "; ";
}

/// Only logs a failure, because the file may be a read-only secret, and its token is still valid.
void update_fingerprint(const fs::path& file, const std::string& kept, const std::string& current) {
  if (const Result<> written = kept == current ? Result<>() : replace_file(file, current);
      !written) {
    spdlog::warn("cannot update the fingerprint in the administrator's token: {}",
                 written.error().message);
  }
}

}  // namespace

std::chrono::milliseconds stop_timeout(bool is_shared, std::chrono::milliseconds drain_timeout) {
  return drain_timeout + (is_shared ? kSharedStopTimeoutAfterDrain : kStopTimeoutAfterDrain);
}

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

http::Authenticator allow_anonymous_admin(http::Authenticator authenticate) {
  return [authenticate = std::move(authenticate)](
             const std::optional<Digest>& token) -> std::optional<http::Principal> {
    if (token) return authenticate(token);
    return http::Principal{
        .role = http::Role::admin, .owner = "default", .token_id = {}, .subject = {}};
  };
}

std::string secret_of_token(std::string_view text) {
  Result<client::Token> token = client::parse_token(text);
  return token ? std::move(token->secret) : std::string(text);
}

Result<StopReason> Lifecycle::serve(const ServeContext& serving) {
  const std::stop_callback on_signal(supervisor_.stop_token(), [this] { stop_.set(); });
  Result<StopReason> outcome;
  asio::co_spawn(io_, serve_until_stopped(serving),
                 [&](const std::exception_ptr& thrown, Result<StopReason> ended) {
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

Async<Result<StopReason>> Lifecycle::serve_until_stopped(const ServeContext& serving) {
  if (supervisor_.is_stopping()) co_return StopReason::requested;
  VCP_CO_TRY(co_await ensure_admin_token(serving));
  start(serving);
  co_await stop_.wait();
  co_return co_await drain(serving);
}

void Lifecycle::start(const ServeContext& serving) {
  std::function<std::string()> status = [this, &serving] {
    return alarm_summary(serving.witnesses) + failure_summary(core_.coordinator) +
           summary(parts_.consumers.statistics.read());
  };
  supervisor_.report_ready(status());
  asio::co_spawn(io_, supervisor_.feed_watchdog(std::move(status)), rethrow);
  if (serving.local_agent) {
    asio::co_spawn(io_, run_local_agent(*serving.local_agent), rethrow);
  } else {
    local_agent_ended_.set();
  }
  if (serving.lead) asio::co_spawn(io_, watch_lead(*serving.lead), rethrow);
  asio::co_spawn(io_, log_nodes(core_.views.events), rethrow);
  serving.server.start();
  spdlog::info("vcpd {} serves {}", kVersion, serving.server.url());
  std::cout << "listening on " << serving.server.url() << std::endl;
}

/// Commits fail once leadership is lost, which ends the waits here. If the store hangs after
/// SIGTERM instead, the supervisor ends the process.
Async<Result<StopReason>> Lifecycle::drain(const ServeContext& serving) {
  draining_ = true;
  if (supervisor_.is_stopping()) {
    spdlog::info("stopping: no new requests");
  } else {
    supervisor_.report_busy("this coordinator has lost the lead and is stepping down");
  }
  if (serving.local_agent) serving.local_agent->stop();
  parts_.close();
  const bool is_deposed = serving.lead != nullptr && !serving.lead->holds();
  // Without leadership, the node's last reports take seconds to fail. Keep /healthz up meanwhile.
  if (is_deposed) co_await local_agent_ended_.wait();
  const auto timeout = is_deposed ? kDrainWithoutLead : serving.drain_timeout;
  co_await serving.server.drain(timeout);
  co_await local_agent_ended_.wait();
  const Result<> durable = co_await core_.coordinator.durable_now();
  if (!supervisor_.is_stopping()) co_return StopReason::lost_leadership;
  spdlog::info("stopped");
  // A shared store has already logged any outage, and the next leader has all acknowledged commits.
  if (serving.lead) co_return StopReason::requested;
  // Failed commits are rolled back, so `durable` alone would not show an earlier failure.
  if (const auto failure = core_.coordinator.failure()) co_return std::unexpected(*failure);
  VCP_CO_TRY(durable);
  co_return StopReason::requested;
}

Async<Result<>> Lifecycle::ensure_admin_token(const ServeContext& serving) {
  const fs::path& file = serving.admin_token_file;
  VCP_CO_TRY_ASSIGN(const std::string kept, first_line(file));
  if (!kept.empty()) {
    const client::Token current{.secret = secret_of_token(kept), .authority = serving.authority};
    const auto token = core_.views.tokens.authenticate(sha256(current.secret), core_.clock.now());
    if (token && http::parse_role(token->role) == http::Role::admin) {
      update_fingerprint(file, kept, client::to_text(current));
      co_return Result<>{};
    }
    spdlog::warn("{} does not hold an administrator's token; creating a new one", file.string());
  }
  VCP_CO_TRY_ASSIGN(const auto secret, co_await rest::make_admin_token(core_));
  spdlog::info("the administrator's token is in {}", file.string());
  const client::Token made{.secret = secret, .authority = serving.authority};
  co_return replace_file(file, client::to_text(made));
}

Async<void> Lifecycle::watch_lead(const store::SharedStore::Leadership& lead) {
  Timer timer(io_.get_executor());
  while (lead.holds()) {
    timer.expires_after(kLeadershipCheckInterval);
    co_await timer.async_wait(use_async);
  }
  spdlog::warn("this coordinator does not lead any more");
  stop_.set();
}

Async<void> Lifecycle::run_local_agent(node::Agent& agent) {
  const Result<> ended = co_await agent.run();
  if (!ended) spdlog::error("the local node stopped: {}", ended.error().message);
  local_agent_ended_.set();
}

}  // namespace vcp::daemon
