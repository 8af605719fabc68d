// SPDX-License-Identifier: Apache-2.0
#include "api.hpp"

#include "all_endpoints.hpp"
#include "rest/openapi/document.hpp"
#include "system/routes/page.hpp"
#include "vcp/client/url.hpp"

namespace vcp::rest {

Api::Api(server::Assembly& parts, const Options& options)
    : node_programs_(options.node_programs),
      waiting_(parts.io, parts.core.clock),
      demand_text_(parts.io, parts.core.clock),
      states_(make_states(parts, options)),
      routes_(page_routes(parts.services.contents.bucket_origin())) {
  const Endpoints endpoints = all_endpoints(options.process.limits);
  for (const Endpoint& endpoint : endpoints.all()) routes_.push_back(endpoint.route(states_));
  const Result<client::Url> url = client::parse_url(options.process.url());
  std::get<SystemState>(states_).openapi =
      render_openapi(endpoints, url ? url->path : std::string());
  std::get<SystemState>(states_).docs = render_docs(endpoints);
}

States Api::make_states(server::Assembly& parts, const Options& options) {
  const State common{parts.core, options.process, modules_, keys_};
  const BacklogState backlog{common, parts.reader, waiting_};
  server::Services& services = parts.services;
  server::Consumers& consumers = parts.consumers;
  return {common,
          WatchState{common, consumers.watches, services.live_logs},
          PollState{common, consumers.polls, services.live_logs},
          RetryState{common, parts.repair_searches},
          ProofState{common, services.proofs},
          ReceiptState{common, services.receipts, options.witnessing},
          WebhookState{common, consumers.webhooks.outbox()},
          BackupState{common, options.backups},
          ContentState{common, compressed_},
          NodeListState{common, rankings_},
          InstallerState{common, node_programs_, downloads_},
          backlog,
          SystemState{backlog, demand_text_, consumers.statistics, options.witnessing,
                      options.metrics}};
}

}  // namespace vcp::rest
