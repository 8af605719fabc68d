// SPDX-License-Identifier: Apache-2.0
// Handlers for receipts and the transparency log that contains them.
#include "rest/handlers.hpp"
#include "rest/responses.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Request;
using http::Response;
using server::ReceiptLog;

namespace {

constexpr Duration kMaxPublishWait{1'000};
constexpr std::string_view kCacheForever = "public, max-age=31536000, immutable";
constexpr std::string_view kRevalidate = "no-cache";

Response log_response(std::string body, std::string_view media_type, std::string_view caching) {
  Response response{.status = 200, .content_type = media_type, .body = std::move(body)};
  response.headers.emplace_back("Cache-Control", caching);
  return response;
}

/// Returns the ended log whose number is in the path, or null if there is none.
const ReceiptLog::Ended* find_ended(State& api, const Request& request) {
  const std::vector<ReceiptLog::Ended>& logs = api.coordinator().receipts().ended();
  for (std::size_t i = 0; i < logs.size(); ++i) {
    if (request.param("log") == std::to_string(i)) return &logs[i];
  }
  return nullptr;
}

Result<bool> wants_witnessed(const Request& request) {
  VCP_TRY_ASSIGN(const auto query, Query::parse_if_named(request, "witnessed"));
  const std::string_view value = query.find("witnessed").value_or("false");
  if (value != "true" && value != "false") return fail_field("?witnessed", "must be true or false");
  return value == "true";
}

/// Returns the most cosigned checkpoint with at least `leaves` leaves, or `newest` if there is
/// none.
Witnessing::Checkpoint cosigned_or(State& api, std::uint64_t leaves,
                                   const Witnessing::Checkpoint& newest) {
  const Witnessing::Checkpoint cosigned = api.services.witnessing.most_cosigned(leaves);
  return cosigned ? cosigned : newest;
}

}  // namespace

Async<Handled> get_receipt(State& api, Request& request) {
  VCP_CO_TRY_ASSIGN(const bool witnessed, wants_witnessed(request));
  VCP_CO_TRY_ASSIGN(const auto task, find_task(api, request));
  if (task->status != model::TaskStatus::completed) {
    co_return fail(Code::conflict, "only completed tasks have a receipt; this one is " +
                                       std::string(to_string(task->status)));
  }
  VCP_CO_TRY(co_await api.coordinator().durable(task->commit));

  ReceiptLog& log = api.coordinator().receipts();
  VCP_CO_TRY_ASSIGN(const auto issued, log.find(task->id));
  if (!issued) co_return not_found("receipt");
  const auto published = co_await log.covering(issued->leaf_index, kMaxPublishWait);
  if (issued->leaf_index >= published->tree.size()) {
    co_return fail(Code::unavailable, "no checkpoint covers the receipt yet: try again soon");
  }
  const std::uint64_t leaves = witnessed ? issued->leaf_index + 1 : published->tree.size();
  VCP_CO_TRY_ASSIGN(auto evidence,
                    log.with_evidence(*issued, *cosigned_or(api, leaves, published)));
  co_return json_response(std::move(evidence));
}

Handled get_checkpoint(State& api, Request& request) {
  VCP_TRY_ASSIGN(const bool witnessed, wants_witnessed(request));
  const auto published = api.coordinator().receipts().published();
  const auto shown = witnessed ? api.services.witnessing.latest_agreed()
                               : cosigned_or(api, published->tree.size(), published);
  return log_response(shown->checkpoint, "text/plain; charset=utf-8", kRevalidate);
}

Handled get_log_key(State& api, Request&) {
  return log_response(api.coordinator().receipts().verifier_keys(), "text/plain; charset=utf-8",
                      kRevalidate);
}

Handled get_ended_checkpoint(State& api, Request& request) {
  const ReceiptLog::Ended* const log = find_ended(api, request);
  if (log == nullptr) return not_found("log");
  return log_response(log->checkpoint, "text/plain; charset=utf-8", kCacheForever);
}

Handled get_ended_log_key(State& api, Request& request) {
  const ReceiptLog::Ended* const log = find_ended(api, request);
  if (log == nullptr) return not_found("log");
  return log_response(log->keys, "text/plain; charset=utf-8", kCacheForever);
}

Handled get_tile(State& api, Request& request) {
  const auto path = log::parse_tile_path("tile/" + std::string(request.param("path")));
  if (!path) return not_found("tile");
  VCP_TRY_ASSIGN(auto bytes, api.coordinator().receipts().read(*path));
  return log_response(std::move(bytes), "application/octet-stream", kCacheForever);
}

}  // namespace vcp::rest
