// SPDX-License-Identifier: Apache-2.0
#include "standby.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <functional>
#include <iostream>
#include <string>
#include <thread>
#include <vector>

#include "vcp/base/async.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"
#include "vcp/http/message.hpp"

namespace vcp::daemon {
namespace {

std::string standby_status(const store::SharedStore& store) {
  const std::string leader = store.leader();
  std::string text = leader.empty() ? "this coordinator stands by, and has found no leader yet"
                                    : "this coordinator stands by for " + leader;
  if (const std::optional<Error> outage = store.outage()) text += "; " + outage->message;
  return text;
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

}  // namespace

std::string lead_metrics(bool leads, std::uint64_t position) {
  return "# HELP vcp_leads Whether this coordinator leads (1) or stands by (0).\n"
         "# TYPE vcp_leads gauge\n"
         "vcp_leads " +
         std::string(leads ? "1" : "0") +
         "\n# HELP vcp_log_position The latest shared-log commit that this coordinator holds.\n"
         "# TYPE vcp_log_position gauge\n"
         "vcp_log_position " +
         std::to_string(position) + "\n";
}

Result<std::unique_ptr<store::SharedStore::Leadership>> stand_by(store::SharedStore& store,
                                                                 http::ServerOptions& options,
                                                                 std::string url,
                                                                 Supervisor& supervisor) {
  if (supervisor.is_stopping()) return nullptr;
  asio::io_context io(1);
  http::ServerOptions standing_by = options;
  standing_by.unavailable = [&store](std::string_view path) -> std::optional<std::string> {
    if (path == "/healthz" || path == "/metrics") return std::nullopt;
    return standby_status(store);
  };
  const auto nobody = [](const std::optional<Digest>&) { return std::optional<http::Principal>(); };
  VCP_TRY_ASSIGN(auto server,
                 http::Server::listen(io, std::move(standing_by), routes(store), nobody));
  const std::string listens = server->url();
  if (options.port == 0) {
    options.port = static_cast<std::uint16_t>(std::stoul(listens.substr(listens.rfind(':') + 1)));
  }
  if (url.empty()) url = listens;

  std::function<std::string()> status = [&store] { return standby_status(store); };
  supervisor.report_ready(status());
  asio::co_spawn(io, supervisor.feed_watchdog(std::move(status)), asio::detached);
  Result<std::unique_ptr<store::SharedStore::Leadership>> lead;
  std::jthread election([&] {
    lead = store.stand_by(url, supervisor.stop_token());
    io.stop();
  });
  server->start();
  spdlog::info("standing by on {}", listens);
  std::cout << "listening on " << listens << std::endl;
  io.run();
  election.join();
  if (supervisor.is_stopping()) return nullptr;  // This releases leadership if it was just won.
  if (lead && *lead) {
    spdlog::info("this coordinator leads");
    supervisor.report_busy("this coordinator leads and is loading the mesh");
  }
  return lead;
}

}  // namespace vcp::daemon
