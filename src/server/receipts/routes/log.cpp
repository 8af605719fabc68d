// SPDX-License-Identifier: Apache-2.0
// Serves the transparency log in the layout of C2SP tlog-tiles.

#include "rest/endpoint.hpp"
#include "rest/responses.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

using http::Request;
using http::Response;
using server::ReceiptLog;

namespace {

constexpr std::string_view kCacheForever = "public, max-age=31536000, immutable";
constexpr std::string_view kRevalidate = "no-cache";

constexpr Parameter kWitnessedCheckpoint{
    "witnessed", param::Flag{},
    "Whether to return the latest checkpoint that all responding witnesses have cosigned."};
constexpr Parameter kEndedLog{"log", param::Integer{.has_default = false},
                              "Which of the earlier logs; 0 is the oldest."};

/// The path of a tile or a bundle of entries, after "tile/".
struct TileName {
  static Parsed<log::TilePath> parse(std::string_view text) {
    if (const auto path = log::parse_tile_path("tile/" + std::string(text))) return *path;
    return std::unexpected(std::string(param::kNotAValue));
  }

  static Schema schema() { return Schema::string().example(R"("0/x001/234.p/56")"); }
};

constexpr Parameter kTilePath{"path", TileName{},
                              "LEVEL/INDEX for a tile or entries/INDEX for a bundle of entries, "
                              "followed by .p/WIDTH if it is partial."};

Response log_response(std::string body, std::string_view media_type, std::string_view caching) {
  Response response{.status = 200, .content_type = media_type, .body = std::move(body)};
  response.headers.emplace_back("Cache-Control", caching);
  return response;
}

/// Returns the ended log whose number is in the path, or null if there is none.
const ReceiptLog::Ended* find_ended(ReceiptState& api, const Request& request) {
  const std::vector<ReceiptLog::Ended>& logs = api.receipts.ended();
  for (std::size_t i = 0; i < logs.size(); ++i) {
    if (request.param(kEndedLog.name) == std::to_string(i)) return &logs[i];
  }
  return nullptr;
}

Handled get_checkpoint(ReceiptState& api, Request&, Query query) {
  VCP_TRY_ASSIGN(const bool witnessed, query.get(kWitnessedCheckpoint));
  const auto published = api.receipts.published();
  const auto shown = witnessed ? api.witnessing.latest_agreed()
                               : api.witnessing.cosigned_or(published->tree.size(), published);
  return log_response(shown->checkpoint, "text/plain; charset=utf-8", kRevalidate);
}

Handled get_log_key(ReceiptState& api, Request&) {
  return log_response(api.receipts.verifier_keys(), "text/plain; charset=utf-8", kRevalidate);
}

Handled get_ended_checkpoint(ReceiptState& api, Request& request) {
  const ReceiptLog::Ended* const log = find_ended(api, request);
  if (log == nullptr) return not_found("log");
  return log_response(log->checkpoint, "text/plain; charset=utf-8", kCacheForever);
}

Handled get_ended_log_key(ReceiptState& api, Request& request) {
  const ReceiptLog::Ended* const log = find_ended(api, request);
  if (log == nullptr) return not_found("log");
  return log_response(log->keys, "text/plain; charset=utf-8", kCacheForever);
}

Handled get_tile(ReceiptState& api, Request& request) {
  const auto path = kTilePath.in_path(request);
  if (!path) return not_found("tile");
  VCP_TRY_ASSIGN(auto bytes, api.receipts.read(*path));
  return log_response(std::move(bytes), kBytes, kCacheForever);
}

}  // namespace

void add_log_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::log);
  endpoints.add({.method = Method::get,
                 .path = "/log/checkpoint",
                 .roles = kPublic,
                 .summary = "The latest checkpoint, a signed note",
                 .detail = "Witness cosignatures appear as additional signature lines in the note.",
                 .parameters = {kWitnessedCheckpoint},
                 .lenient_query = true,
                 .success = {.media_type = kPlainText},
                 .handler = get_checkpoint});
  endpoints.add({.method = Method::get,
                 .path = "/log/key",
                 .roles = kPublic,
                 .summary = "The verifier keys of the log's signers, one per line",
                 .success = {.media_type = kPlainText},
                 .handler = get_log_key});
  endpoints.add({.method = Method::get,
                 .path = "/log/tile/{path...}",
                 .roles = kPublic,
                 .summary = "A tile of the Merkle tree, or a bundle of entries",
                 .parameters = {kTilePath},
                 .success = {.media_type = kBytes},
                 .handler = get_tile});
  endpoints.add({.method = Method::get,
                 .path = "/log/ended/{log}/checkpoint",
                 .roles = kPublic,
                 .summary = "The last checkpoint of an earlier log",
                 .detail = "A server that is restored from a backup starts a new log under a new "
                           "name. The earlier ones stay readable.",
                 .parameters = {kEndedLog},
                 .success = {.media_type = kPlainText},
                 .handler = get_ended_checkpoint});
  endpoints.add({.method = Method::get,
                 .path = "/log/ended/{log}/key",
                 .roles = kPublic,
                 .summary = "The verifier keys of an earlier log, one per line",
                 .parameters = {kEndedLog},
                 .success = {.media_type = kPlainText},
                 .handler = get_ended_log_key});
  endpoints.add({.method = Method::get,
                 .path = "/log/ended/{log}/tile/{path...}",
                 .roles = kPublic,
                 .summary = "A tile or a bundle of entries of an earlier log",
                 .parameters = {kEndedLog, kTilePath},
                 .success = {.media_type = kBytes},
                 .handler = get_tile});
}

}  // namespace vcp::rest
