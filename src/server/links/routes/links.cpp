// SPDX-License-Identifier: Apache-2.0
// Links that let anyone download one output or file for a limited time.
//
// Nothing is stored. A link is signed with the hash of the token that created it, and acts with
// that token's rights, so it stops working as soon as the token does.

#include <fmt/format.h>
#include <sodium.h>

#include <algorithm>
#include <chrono>

#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/request_body.hpp"
#include "rest/responses.hpp"
#include "tasks/routes/download.hpp"
#include "tasks/routes/tasks.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

namespace {

constexpr Parameter kLinkFilename{"filename", param::String{},
                                  "The name to save the content under."};
constexpr Parameter kLinkFile{"file", param::String{.may_be_empty = false},
                              "The file's path, relative to `/out`; absent for the output."};
constexpr Parameter kLinkSigner{"signer", param::Id<TokenId>{},
                                "The id of the token that created the link."};
constexpr Parameter kLinkExpiry{"expires", param::Integer{.least = 1, .greatest = 1ULL << 47},
                                "When the link expires, in milliseconds since 1970."};
constexpr Parameter kLinkSignature{"signature", param::String{.may_be_empty = false},
                                   "Covers the rest of the link."};

struct LinkRequest {
  std::string file = {};
  std::string filename = {};
  std::chrono::seconds valid_for = std::chrono::hours(1);
};

template <class Visitor>
void describe(Visitor& visit, Is<LinkRequest> auto& r) {
  visit(r.file,
        {.name = "file",
         .help = "The path of a file, relative to `/out`. By default, the link is for the output.",
         .least = 1,
         .greatest = 1'024});
  visit(r.filename, {.name = "filename",
                     .help = "The name to save it under. Default: the file's name, or `output`.",
                     .least = 1,
                     .greatest = 255,
                     .text = Text::one_line});
  visit(r.valid_for, {.name = "valid_for_sec",
                      .help = "The time until the link expires; at most a week.",
                      .least = 1,
                      .greatest = 7 * 24 * 60 * 60});
}

/// The signed parts of a link.
struct DownloadLink {
  TaskId task = {};
  std::string file = {};  ///< empty for the output
  std::string filename = {};
  Time expires_at = {};
};

struct LinkResponse {
  DownloadLink link = {};
  std::string server = {};
  std::string path = {};
};

template <class Visitor>
void describe(Visitor& visit, const LinkResponse& r) {
  visit(r.server + r.path,
        {.name = "url", .help = "Its address is the setting `url` or else the server's guess."});
  visit(r.path, {.name = "path", .help = "The link without the server's address."});
  visit(r.link.filename, {.name = "filename"});
  visit(r.link.expires_at, {.name = "expires_at", .help = "Never later than your token expires."});
}

/// The token behind a link.
struct LinkSigner {
  http::Principal who = {};
  Digest key = {};
  Time expires_at = Time::max();
};

/// Returns the signer with this token, unless it is gone or may not read tasks. The zero id stands
/// for a caller without a token, which only a server with `insecure_no_auth` admits.
std::optional<LinkSigner> find_link_signer(State& api, const http::Principal& caller,
                                           const TokenId& id) {
  if (id == TokenId() && !caller.token_id && caller.role == Role::admin)
    return LinkSigner{.who = caller};
  const auto token = api.views.tokens.find(id);
  const auto role = token ? http::parse_role(token->role) : std::nullopt;
  // The holder of any token can compute a signature, so the role is checked on every use.
  if (!role || !kReaders.contains(*role)) return std::nullopt;
  return LinkSigner{.who = {.role = *role, .owner = token->owner, .token_id = id},
                    .key = token->secret,
                    .expires_at = token->expires_at.value_or(Time::max())};
}

/// Returns the link's path and query in their canonical form, without the signature.
std::string unsigned_path(const DownloadLink& link, const LinkSigner& signer) {
  std::string path = fmt::format("/api/v1/links/{}/{}?signer={}&expires={}", link.task.to_string(),
                                 percent_encoded(link.filename),
                                 signer.who.token_id.value_or(TokenId()).to_string(),
                                 link.expires_at.time_since_epoch().count());
  if (!link.file.empty()) path.append("&file=").append(percent_encoded(link.file));
  return path;
}

std::string link_signature(const DownloadLink& link, const LinkSigner& signer) {
  const std::string path = unsigned_path(link, signer);
  Digest mac;
  crypto_auth_hmacsha256(mac.bytes.data(), reinterpret_cast<const unsigned char*>(path.data()),
                         path.size(), signer.key.bytes.data());
  return mac.hex();
}

Result<Download> linked_download(const model::TaskPtr& task, std::string_view file) {
  if (file.empty()) return output_download(task);
  VCP_TRY_ASSIGN(const auto* files, output_files_of(*task));
  return file_download(task, *files, file);
}

LinkRequest read_link_request(protocol::Fields& fields) {
  LinkRequest asked;
  protocol::read_members(fields, asked);
  const std::string& name = asked.filename;
  if (name == "." || name == ".." || name.contains('/') || name.contains('\\')) {
    fields.fail("filename", "must be the name of a file, without a folder");
  }
  return asked;
}

Async<Handled> post_link(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto asked, read_body(request.body, read_link_request));
  VCP_CO_TRY_ASSIGN(const auto task, find_task(api, request));
  VCP_CO_TRY_ASSIGN(const auto download, linked_download(task, asked.file));
  VCP_CO_TRY(co_await api.coordinator.durable(task->commit));
  const http::Principal& who = request.principal;
  const auto signer = find_link_signer(api, who, who.token_id.value_or(TokenId()));
  if (!signer) co_return fail(Code::unauthenticated, "the token was revoked");

  const DownloadLink link{
      .task = task->id,
      .file = asked.file,
      .filename = asked.filename.empty() ? download.head.filename : asked.filename,
      .expires_at = std::min(api.now() + asked.valid_for, signer->expires_at)};
  const LinkResponse shown{
      .link = link,
      .server = public_url(api.url()),
      .path = unsigned_path(link, *signer) + "&signature=" + link_signature(link, *signer)};
  co_return secret_response(protocol::to_json(shown, Empty::written));
}

/// Checks a link, and returns its content. The request then acts for the signer, so that revoking
/// the token also ends a download in progress.
Result<Download> open_link(State& api, http::Request& request, const Query& query) {
  VCP_TRY_ASSIGN(const auto file, query.get(kLinkFile));
  VCP_TRY_ASSIGN(const TokenId token, query.require(kLinkSigner));
  VCP_TRY_ASSIGN(const auto expiry, query.require(kLinkExpiry));
  VCP_TRY_ASSIGN(const auto signature, query.require(kLinkSignature));
  const DownloadLink link{.task = kTaskId.in_path(request).value_or(TaskId()),
                          .file = std::string(file.value_or("")),
                          .filename = std::string(request.param(kLinkFilename.name)),
                          .expires_at = Time(Duration(static_cast<Duration::rep>(expiry)))};
  const auto signer = find_link_signer(api, request.principal, token);
  const bool is_signed = signer && equal_constant_time(signature, link_signature(link, *signer));
  // The expiry comes first, because an expired token may have been deleted.
  const Time end = is_signed ? std::min(link.expires_at, signer->expires_at) : link.expires_at;
  if (end <= api.now()) return fail(Code::forbidden, "this link expired at " + to_rfc3339(end));
  if (!is_signed) {
    return fail(Code::not_found,
                "this link was changed or cut off, or the token that created it is gone");
  }
  VCP_TRY_ASSIGN(const auto task, api.views.tasks.find(link.task));
  if (!task || !can_see(signer->who, task->spec->owner)) {
    return fail(Code::not_found, "the task of this link has been deleted");
  }
  VCP_TRY_ASSIGN(Download download, linked_download(task, link.file));
  download.head.filename = link.filename;
  download.head.headers.emplace_back("Cache-Control", "no-store");
  request.principal = signer->who;
  return download;
}

Async<Result<>> get_link(State& api, http::Exchange& exchange, Query query) {
  VCP_CO_TRY_ASSIGN(auto download, open_link(api, exchange.request(), query));
  co_return co_await send_download(api, exchange, std::move(download));
}

}  // namespace

void add_link_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/tasks/{id}/links",
                 .roles = kReaders,
                 .summary = "Create a link to a task's output or file that needs no token",
                 .detail = "The link works until it expires, your token is revoked or the task is "
                           "deleted. 409 if the task has no such result yet.",
                 .parameters = {kTaskId},
                 .body = Body::json("LinkRequest"),
                 .success = {.schema = "DownloadLink"},
                 .errors = {409},
                 .handler = post_link});
  endpoints.add(
      {.method = Method::get,
       .path = "/api/v1/links/{id}/{filename}",
       .roles = kPublic,
       .summary = "Download the content of a link, as an attachment",
       .detail = "Use the link exactly as it was returned. 403 once it has expired.",
       .parameters = {kTaskId, kLinkFilename, kLinkSigner, kLinkExpiry, kLinkFile, kLinkSignature},
       .success = {.media_type = kBytes, .ranges = true},
       .errors = {403, 409},
       .handler = get_link});

  endpoints.define("LinkRequest", request_schema("", LinkRequest{}));
  endpoints.define("DownloadLink", response_schema("", LinkResponse{}));
}

}  // namespace vcp::rest
