// SPDX-License-Identifier: Apache-2.0
#include "standby.hpp"

#include <boost/asio/basic_signal_set.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <csignal>
#include <iostream>
#include <string>
#include <thread>
#include <vector>

#include "lifecycle.hpp"
#include "service/systemd.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/http/message.hpp"

namespace vcp::daemon {
namespace {

using Signals = asio::basic_signal_set<Executor>;

std::string whereabouts(const store::SharedStore& store) {
  const std::string leader = store.leader();
  return leader.empty() ? "this coordinator stands by, and has found no leader yet"
                        : "this coordinator stands by for " + leader;
}

std::vector<http::Route> routes(const store::SharedStore& store) {
  const auto route = [](std::string_view path, http::Reply reply) {
    return http::Route{.method = http::Method::get,
                       .pattern = path,
                       .roles = {http::Role::none},
                       .handler = std::move(reply)};
  };
  return {route("/healthz",
                [](http::Request&) { return http::Response{.body = "{\"status\":\"ok\"}"}; }),
          route("/metrics", [&store](http::Request&) {
            return http::Response{.content_type = "text/plain; version=0.0.4; charset=utf-8",
                                  .body = lead_metrics(false, store.position())};
          })};
}

/// SIGTERM and SIGINT end the wait, SIGHUP reads the certificate again.
Async<void> watch_signals(http::Server& server, std::jthread& election) {
  const Executor executor = co_await asio::this_coro::executor;
  Signals signals(executor, SIGTERM, SIGINT, SIGHUP);
  while (true) {
    const int number = co_await signals.async_wait(use_async);
    if (number != SIGHUP) {
      election.request_stop();
      continue;
    }
    const Result<> reloaded = server.reload_tls();
    if (!reloaded) spdlog::error("the old certificate stays: {}", reloaded.error().message);
  }
}

/// Nothing feeds the watchdog of systemd while the store is read; inform_systemd sets it back.
void allow_loading() {
  if (systemd::watchdog_timeout().count() > 0) systemd::notify("WATCHDOG_USEC=900000000");
}

}  // namespace

std::string lead_metrics(bool leads, std::uint64_t position) {
  return "# HELP vcp_leads Whether this coordinator leads (1) or stands by (0).\n"
         "# TYPE vcp_leads gauge\n"
         "vcp_leads " +
         std::string(leads ? "1" : "0") +
         "\n# HELP vcp_log_position The last commit of the shared log that this coordinator has.\n"
         "# TYPE vcp_log_position gauge\n"
         "vcp_log_position " +
         std::to_string(position) + "\n";
}

Result<std::unique_ptr<store::SharedStore::Lead>> stand_by(store::SharedStore& store,
                                                           http::ServerOptions& options,
                                                           std::string url) {
  asio::io_context io(1);
  http::ServerOptions standing_by = options;
  standing_by.unavailable = [&store](std::string_view path) -> std::optional<std::string> {
    if (path == "/healthz" || path == "/metrics") return std::nullopt;
    return whereabouts(store);
  };
  const auto nobody = [](const std::optional<Digest>&) { return std::optional<http::Principal>(); };
  auto server = http::Server::listen(io, std::move(standing_by), routes(store), nobody);
  if (!server) return std::unexpected(server.error());
  const std::string listens = (*server)->url();
  if (options.port == 0) {
    options.port = static_cast<std::uint16_t>(std::stoul(listens.substr(listens.rfind(':') + 1)));
  }
  if (url.empty()) url = listens;

  Result<std::unique_ptr<store::SharedStore::Lead>> lead;
  std::jthread election([&](const std::stop_token& stop) {
    lead = store.stand_by(url, stop);
    io.stop();
  });
  asio::co_spawn(io, watch_signals(**server, election), asio::detached);
  std::function<std::string()> status = [&store] { return whereabouts(store); };
  asio::co_spawn(io, inform_systemd(std::move(status)), asio::detached);
  (*server)->start();
  spdlog::info("standing by on {}", listens);
  std::cout << "listening on " << listens << std::endl;
  systemd::notify("READY=1");
  io.run();
  election.join();
  if (lead && *lead) {
    spdlog::info("this coordinator leads");
    allow_loading();
  }
  return lead;
}

}  // namespace vcp::daemon
