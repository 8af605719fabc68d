// SPDX-License-Identifier: Apache-2.0
#include "content.hpp"
#include "content/commands.hpp"
#include "rest/catalogs.hpp"
#include "rest/handlers.hpp"
#include "rest/member_schemas.hpp"
#include "rest/openapi_schemas.hpp"
#include "rest/routes.hpp"
#include "retention/deletion.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::rest {

using http::Role;
using server::Blob;
using server::Created;
using server::StoredResponse;

namespace {

std::string render(const Blob& blob) { return protocol::to_json(blob, Empty::written); }

StoredResponse render_stored_blob(const server::Stored<Blob>& stored) {
  return {.status = stored.is_new ? 201U : 200U,
          .body = render(stored.record),
          .subject = stored.record.digest.to_string()};
}

/// A blob as shown in a list. Unlike the blob itself, this changes as the blob is used.
struct ListedBlob {
  Blob blob;
  server::Holding holding;
};

template <class Visitor>
void describe(Visitor& visit, const ListedBlob& r) {
  visit(r.blob.digest, {.name = "blob_id"});
  visit(r.blob.owner, {.name = "owner", .schema = "Owner"});
  visit(r.blob.size, {.name = "size", .help = "In bytes."});
  visit(r.blob.created_at, {.name = "created_at", .help = "When it was first uploaded."});
  visit(r.holding.used_at, {.name = "used_at", .help = "When it was last uploaded or used."});
  visit(server::is_in_use(r.holding),
        {.name = "in_use",
         .help = "Whether any of the owner's tasks, ended or not, or other resources refer to this "
                 "content. If so, deleting the blob does not free any space yet."});
  visit(
      server::is_orphaned(r.holding),
      {.name = "orphaned",
       .help =
           "Whether tasks have used it since its last upload, and all of them have been deleted."});
}

struct Readable {
  Digest digest;
  std::uint64_t size;
  std::vector<std::pair<std::string, std::string>> headers = {};
};

/// Finds the blob named in the path, if the caller may see it. A node may instead read any content
/// that one of its leases needs.
Async<Result<Readable>> find_readable_blob(State& api, const http::Request& request) {
  if (request.principal.role != Role::node) {
    VCP_CO_TRY_ASSIGN(const auto blob, find_in_path(api.views().blobs, request, "blob"));
    co_return Readable{
        .digest = blob->digest, .size = blob->size, .headers = {last_modified(blob->created_at)}};
  }
  const auto digest = Digest::parse(request.param("id"));
  if (!digest) co_return not_found("blob");
  VCP_CO_TRY_ASSIGN(const auto held,
                    co_await holds_lease_for(api, request.principal.subject, *digest));
  if (!held) co_return not_found("blob");
  const auto size = api.coordinator().contents().files().size(*digest);
  if (!size) co_return std::unexpected(unreadable(size.error()));
  co_return Readable{.digest = *digest, .size = *size};
}

Async<Result<Created>> create_blob(State& api, http::Exchange& exchange) {
  CheckPart anything = [](std::string_view) { return Result<>(); };
  VCP_CO_TRY_ASSIGN(auto received,
                    co_await receive_content(api, exchange, exchange.request().principal.owner,
                                             std::move(anything)));
  const Digest& digest = received.pin.digest();
  VCP_CO_TRY_ASSIGN(const auto idempotency_key, idempotency_key_of(exchange.request(), digest));
  Blob blob{.digest = digest,
            .owner = exchange.request().principal.owner,
            .size = received.size,
            .created_at = api.now()};
  Result<server::PutBlob> command =
      server::PutBlob{.blob = std::move(blob), .pin = std::move(received.pin)};
  co_return co_await api.coordinator().create(
      command, render_stored_blob, token_of(exchange.request().principal), idempotency_key);
}

using BlobPtr = server::Catalog<Blob>::Ptr;

/// Finds `owner`'s blob named in the path. Never falls back to another owner's, even for an
/// administrator.
Result<BlobPtr> find_blob_of(State& api, const http::Request& request, std::string_view owner) {
  const auto digest = Digest::parse(request.param("id"));
  if (!digest || !can_see(request.principal, owner)) return not_found("blob");
  BlobPtr blob = api.views().blobs.find(std::string(owner), *digest);
  if (!blob) return not_found("blob");
  return blob;
}

/// Finds the caller's own blob and marks it as just uploaded.
Async<Result<BlobPtr>> renew_own_blob(State& api, const http::Request& request) {
  if (request.principal.role == Role::reader) {
    co_return fail(Code::forbidden, "a reader cannot renew a blob");
  }
  VCP_CO_TRY_ASSIGN(const auto found, find_blob_of(api, request, request.principal.owner));
  const server::RenewBlob command{.owner = found->owner, .digest = found->digest};
  VCP_CO_TRY(co_await api.coordinator().send(command));
  co_return found;
}

}  // namespace

std::vector<Schema> blob_schemas() {
  return {{"ListedBlob", response_schema("", ListedBlob{})},
          {"BlobList", list_schema("ListedBlob", "By owner and hash.")}};
}

Async<Handled> list_blobs(State& api, http::Request& request) {
  std::function<Result<std::string>(const Blob&)> shown = [&api](const Blob& blob) {
    const ListedBlob listed{blob, api.views().usage.holding(blob.owner, blob.digest)};
    return protocol::to_json(listed, Empty::written);
  };
  return list_catalog(api, request, api.views().blobs, std::move(shown));
}

Async<void> post_blob(State& api, http::Exchange& exchange) {
  const auto created = co_await create_blob(api, exchange);
  if (!created) {
    co_await send_problem(exchange, created.error());
    co_return;
  }
  http::Response response = created_response(*created, "/api/v1/blobs/");
  const Result<> sent = co_await exchange.respond(std::move(response));
  static_cast<void>(sent);
}

Async<Handled> get_blob(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto query, Query::parse_if_named(request, "renew"));
  VCP_CO_TRY_ASSIGN(const auto renew, query.flag("renew"));
  auto blob = find_in_path(api.views().blobs, request, "blob");
  if (renew) blob = co_await renew_own_blob(api, request);
  VCP_CO_TRY(blob);
  VCP_CO_TRY(co_await api.coordinator().durable_now());
  http::Response response = json_response(render(**blob));
  response.headers.push_back(last_modified((*blob)->created_at));
  co_return response;
}

Async<void> get_blob_content(State& api, http::Exchange& exchange) {
  const auto content = co_await find_readable_blob(api, exchange.request());
  if (!content) {
    co_await send_problem(exchange, content.error());
    co_return;
  }
  ContentHead head{.media_type = kBytes, .headers = content->headers};
  co_await send_content(api, exchange, content->digest, content->size, std::move(head));
}

Async<Handled> delete_blob(State& api, http::Request& request) {
  VCP_CO_TRY_ASSIGN(const auto query, Query::parse_if_named(request, "owner"));
  const auto owner = query.find("owner");
  const auto blob =
      owner ? find_blob_of(api, request, *owner) : find_in_path(api.views().blobs, request, "blob");
  VCP_CO_TRY(blob);
  const server::DeleteBlob command{.owner = (*blob)->owner, .digest = (*blob)->digest};
  VCP_CO_TRY(co_await api.coordinator().send(command));
  co_return no_content();
}

}  // namespace vcp::rest
