// SPDX-License-Identifier: Apache-2.0
// Routes for the server itself, tokens and the transparency log.
#include "rest/routes.hpp"

namespace vcp::rest {
namespace {

constexpr Roles kAllRoles{Role::admin, Role::submitter, Role::reader,
                          Role::join,  Role::node,      Role::fl_client};

}  // namespace

std::vector<Route> system_routes(const Binder& to) {
  return {
      {.method = Method::get,
       .pattern = "/healthz",
       .roles = kPublic,
       .handler = to(get_liveness),
       .tag = "System",
       .summary = "Whether the process is alive",
       .response_schema = "Status"},
      {.method = Method::get,
       .pattern = "/readyz",
       .roles = kPublic,
       .handler = to(get_readiness),
       .tag = "System",
       .summary = "Whether the server accepts work; if not, 503 says why",
       .response_schema = "Status"},
      {.method = Method::get,
       .pattern = "/api/v1/health",
       .roles = kPublic,
       .handler = to(get_health),
       .tag = "System",
       .summary = "Status, version, time, and the state of the log's witnesses",
       .response_schema = "Health"},
      {.method = Method::get,
       .pattern = "/metrics",
       .roles = kReaders,
       .handler = to(get_metrics),
       .tag = "System",
       .summary = "Metrics in Prometheus text format"},
      {.method = Method::get,
       .pattern = "/openapi.json",
       .roles = kPublic,
       .etag = true,
       .handler = to(get_openapi),
       .tag = "System",
       .summary = "This document"},
      {.method = Method::get,
       .pattern = "/docs",
       .roles = kPublic,
       .etag = true,
       .handler = to(get_docs),
       .tag = "System",
       .summary = "This reference as a web page"},
      {.method = Method::get,
       .pattern = "/api/v1/cluster/stats",
       .roles = kReaders,
       .handler = to(get_statistics),
       .tag = "System",
       .summary = "Numbers of nodes and tasks",
       .response_schema = "Statistics"},
      {.method = Method::get,
       .pattern = "/api/v1/cluster/history",
       .roles = kReaders,
       .handler = to(get_history),
       .tag = "System",
       .summary = "Task activity over the last hour",
       .detail = "Covers all owners, and starts over when the server restarts. The last interval "
                 "is still in progress.",
       .response_schema = "History"},
      {.method = Method::get,
       .pattern = "/api/v1/whoami",
       .roles = kAllRoles,
       .handler = to(get_whoami),
       .tag = "System",
       .summary = "The role and owner of your token",
       .response_schema = "WhoAmI"},
      {.method = Method::get,
       .pattern = "/api/v1/usage",
       .roles = kReaders,
       .handler = to(list_usage),
       .tag = "System",
       .summary = "How much each owner stores, and its limit",
       .detail = "Administrators see all owners, everyone else their own.",
       .query = {"limit", "cursor"},
       .response_schema = "UsageList"},
      {.method = Method::get,
       .pattern = "/api/v1/events",
       .roles = kReaders,
       .handler = to(get_events),
       .tag = "System",
       .summary = "Follow changes as server-sent events",
       .detail =
           "Sends a `task`, `node` or `round` event for each change of state, once it is on disk. "
           "Submitters and readers see the tasks and rounds of their own owner, and all nodes. The "
           "stream starts with the next event or after `Last-Event-ID`, even across a restart. "
           "`gap` comes first if events after that id are no longer stored. `dropped` comes last "
           "if the client was too slow or its token is no longer valid.",
       .query = {"types"}},
      {.method = Method::get,
       .pattern = "/api/v1/backup",
       .roles = kAdmin,
       .handler = to(get_backup),
       .tag = "System",
       .summary = "A backup of the server, as a tar archive",
       .detail = "A consistent copy from a moment after the request, made while the server keeps "
                 "running. The response starts once the whole copy has been read, which can take "
                 "minutes. The last file, `backup.sha256`, has the SHA-256 of all bytes before it; "
                 "an archive without it is incomplete. 409 while another backup is being made."},
  };
}

std::vector<Route> token_routes(const Binder& to) {
  return {
      {.method = Method::post,
       .pattern = "/api/v1/tokens",
       .roles = kSubmitters,
       .body_limit = kSmallBody,
       .media_types = kJson,
       .handler = to(post_token),
       .tag = "Tokens",
       .summary = "Create a token; only this response has its secret",
       .detail = "Administrators can create any token, submitters only `fl_client` tokens for "
                 "their own jobs.",
       .request_schema = "TokenRequest",
       .response_schema = "Token",
       .success_status = 201},
      {.method = Method::get,
       .pattern = "/api/v1/tokens",
       .roles = kAdmin,
       .handler = to(list_tokens),
       .tag = "Tokens",
       .summary = "List tokens, without their secrets",
       .query = {"limit", "cursor"},
       .response_schema = "TokenList"},
      {.method = Method::del,
       .pattern = "/api/v1/tokens/{id}",
       .roles = kAdmin,
       .handler = to(delete_token),
       .tag = "Tokens",
       .summary = "Revoke a token immediately, even for requests in progress",
       .success_status = 204},
  };
}

std::vector<Route> log_routes(const Binder& to) {
  return {
      {.method = Method::get,
       .pattern = "/log/checkpoint",
       .roles = kPublic,
       .handler = to(get_checkpoint),
       .tag = "Log",
       .summary = "The latest checkpoint, a signed note",
       .detail = "Witness cosignatures appear as additional signature lines in the note.",
       .query = {"witnessed"}},
      {.method = Method::get,
       .pattern = "/log/key",
       .roles = kPublic,
       .handler = to(get_log_key),
       .tag = "Log",
       .summary = "The verifier keys of the log's signers, one per line"},
      {.method = Method::get,
       .pattern = "/log/tile/{path...}",
       .roles = kPublic,
       .handler = to(get_tile),
       .tag = "Log",
       .summary = "A tile of the Merkle tree, or a bundle of entries"},
      {.method = Method::get,
       .pattern = "/log/ended/{log}/checkpoint",
       .roles = kPublic,
       .handler = to(get_ended_checkpoint),
       .tag = "Log",
       .summary = "The last checkpoint of an earlier log",
       .detail = "A server that is restored from a backup starts a new log under a new name. The "
                 "earlier ones stay readable."},
      {.method = Method::get,
       .pattern = "/log/ended/{log}/key",
       .roles = kPublic,
       .handler = to(get_ended_log_key),
       .tag = "Log",
       .summary = "The verifier keys of an earlier log, one per line"},
      {.method = Method::get,
       .pattern = "/log/ended/{log}/tile/{path...}",
       .roles = kPublic,
       .handler = to(get_tile),
       .tag = "Log",
       .summary = "A tile or a bundle of entries of an earlier log"},
  };
}

}  // namespace vcp::rest
