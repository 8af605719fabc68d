// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>

#include "compressed_modules.hpp"
#include "content.hpp"
#include "content/commands.hpp"
#include "rest/authorization.hpp"
#include "rest/bulk_deletion.hpp"
#include "rest/catalogs.hpp"
#include "rest/endpoint.hpp"
#include "rest/idempotency.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/pagination.hpp"
#include "rest/responses.hpp"
#include "retention/deletion.hpp"
#include "vcp/base/try.hpp"
#include "vcp/http/conditions.hpp"
#include "vcp/http/forms.hpp"
#include "vcp/model/protocol/content.hpp"

namespace vcp::rest {

using server::Blob;
using server::StoredResponse;

namespace {

constexpr Parameter kBlobId = entry_id("The blob's id.");
constexpr Parameter kRenewBlob{
    "renew", param::Flag{},
    "Whether to look up only the caller's own blob and refresh its upload time, so that it is kept "
    "for an upcoming submission. Not allowed for readers."};

/// Smaller content is not worth a second request, to the bucket.
constexpr std::uint64_t kLeastDirectBytes = 1 << 20;

/// A URL outlives the lease that it was given for. It only has to last until a download begins.
constexpr std::chrono::minutes kSignedUrlLifetime{2};

std::string render(const Blob& blob) { return protocol::to_json(blob, Empty::written); }

StoredResponse render_stored_blob(const server::Stored<Blob>& stored) {
  return {.status = stored.is_new ? 201U : 200U,
          .body = render(stored.record),
          .subject = stored.record.digest.to_string()};
}

struct BlobWithWarnings {
  Blob blob;
  std::vector<std::string> warnings;
};

template <class Visitor>
void describe(Visitor& visit, const BlobWithWarnings& r) {
  describe(visit, r.blob);
  visit(r.warnings,
        {.name = "warnings",
         .help = "Only after an upload that looks like a mistake, such as a multipart form.",
         .empty = Empty::left_out});
}

StoredResponse render_stored_form(const server::Stored<Blob>& stored) {
  const BlobWithWarnings shown{
      .blob = stored.record,
      .warnings = {"the whole body was stored, but " + std::string(http::kFormAdvice)}};
  StoredResponse response = render_stored_blob(stored);
  response.body = protocol::to_json(shown, Empty::written);
  return response;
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

bool is_to_prepare(const State& api, const Digest& digest) {
  const std::vector<protocol::PublishedModule> modules = modules_to_prepare(api);
  return std::ranges::count(modules, digest, &protocol::PublishedModule::module_id) > 0;
}

/// Finds the blob named in the path, if the caller may see it. A node may instead read any content
/// that one of its leases needs, and the modules that it is asked to prepare.
Async<Result<Readable>> find_readable_blob(State& api, const http::Request& request) {
  if (request.principal.role != Role::node) {
    VCP_CO_TRY_ASSIGN(const auto blob, find_in_path(api.views.blobs, request, "blob"));
    co_return Readable{
        .digest = blob->digest, .size = blob->size, .headers = {last_modified(blob->created_at)}};
  }
  const auto digest = kBlobId.in_path(request);
  if (!digest) co_return not_found("blob");
  VCP_CO_TRY_ASSIGN(const auto held,
                    co_await holds_lease_for(api, request.principal.subject, *digest));
  if (!held && !is_to_prepare(api, *digest)) co_return not_found("blob");
  const auto size = api.contents.size(*digest);
  if (!size) co_return std::unexpected(unreadable(size.error()));
  co_return Readable{.digest = *digest, .size = *size};
}

Async<Handled> post_blob(State& api, http::Exchange& exchange) {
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
  const auto respond = http::is_form(exchange.request()) ? render_stored_form : render_stored_blob;
  VCP_CO_TRY_ASSIGN(auto created,
                    co_await api.coordinator.create(
                        command, respond, token_of(exchange.request().principal), idempotency_key));
  co_return created_response(std::move(created), "/api/v1/blobs/");
}

using BlobPtr = server::Catalog<Blob>::Ptr;

/// Finds `owner`'s blob named in the path. Never falls back to another owner's, even for an
/// administrator.
Result<BlobPtr> find_blob_of(State& api, const http::Request& request, std::string_view owner) {
  const auto digest = kBlobId.in_path(request);
  if (!digest || !can_see(request.principal, owner)) return not_found("blob");
  BlobPtr blob = api.views.blobs.find(std::string(owner), *digest);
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
  VCP_CO_TRY(co_await api.coordinator.send(command));
  co_return found;
}

Async<Handled> list_blobs(State& api, http::Request& request, Query query) {
  std::function<Result<std::string>(const Blob&)> shown = [&api](const Blob& blob) {
    const ListedBlob listed{blob, api.views.usage.holding(blob.owner, blob.digest)};
    return protocol::to_json(listed, Empty::written);
  };
  return list_catalog(api, request, std::move(query), api.views.blobs, std::move(shown));
}

Async<Handled> get_blob(State& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto renew, query.get(kRenewBlob));
  auto blob = find_in_path(api.views.blobs, request, "blob");
  if (renew) blob = co_await renew_own_blob(api, request);
  VCP_CO_TRY(blob);
  VCP_CO_TRY(co_await api.coordinator.durable_now());
  http::Response response = json_response(render(**blob));
  response.headers.push_back(last_modified((*blob)->created_at));
  co_return response;
}

/// Tells a node where to download the content. Returns false if it is not in a bucket now.
Async<bool> send_location(State& api, http::Exchange& exchange, const Readable& content) {
  const auto url = co_await api.pools.quick.run(
      [&] { return api.contents.signed_url(content.digest, kSignedUrlLifetime); });
  if (!url || !*url) co_return false;
  const protocol::ContentLocation location{.url = **url, .size = content.size};
  http::Response response = secret_response(protocol::to_json(location, Empty::written));
  response.status = 203;
  response.headers.emplace_back("Preference-Applied", "direct");
  co_await send_response(exchange, std::move(response));
  co_return true;
}

Async<Result<>> get_blob_content(ContentState& api, http::Exchange& exchange) {
  const http::Request& request = exchange.request();
  VCP_CO_TRY_ASSIGN(const auto content, co_await find_readable_blob(api, request));
  const bool is_node = request.principal.role == Role::node;
  if (is_node && content.size >= kLeastDirectBytes &&
      http::prefers(request.header("Prefer"), "direct")) {
    const bool is_sent = co_await send_location(api, exchange, content);
    if (is_sent) co_return Result<>();
  }
  ContentHead head{.media_type = kBytes, .headers = content.headers};
  // Nodes get their modules here too.
  if (is_node && api.views.modules.find(content.digest)) {
    co_return co_await send_module(api, exchange, content.digest, content.size, std::move(head));
  }
  co_return co_await send_content(api, exchange, content.digest, content.size, std::move(head));
}

Async<Handled> delete_blob(State& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto owner, query.get(kDeletionOwner));
  const auto blob =
      owner ? find_blob_of(api, request, *owner) : find_in_path(api.views.blobs, request, "blob");
  VCP_CO_TRY(blob);
  const server::DeleteBlob command{.owner = (*blob)->owner, .digest = (*blob)->digest};
  VCP_CO_TRY(co_await api.coordinator.send(command));
  co_return no_content();
}

// --- Deleting in bulk

enum class WhichBlobs : std::uint8_t { orphaned, unused };

std::span<const std::string_view> names_of(WhichBlobs) {
  static constexpr std::array<std::string_view, 2> kNames{"orphaned", "unused"};
  return kNames;
}

constexpr Parameter kWhichBlobs{
    "which", param::Choice<WhichBlobs>{.complaint = "must be orphaned or unused"},
    "Required. `orphaned`: the blobs whose tasks have all been deleted. `unused`: also those that "
    "no task has used since their upload, which a submission may be about to use."};
constexpr Parameter kUsedBefore{"used_before", param::Timestamp{},
                                "Only blobs that were last uploaded or used before this time."};
constexpr Parameter kDryRun{"dry_run", param::Flag{},
                            "Whether to count the blobs without deleting them."};

struct BlobsOutcome {
  std::uint64_t deleted = 0;
  std::uint64_t bytes = 0;
};

template <class Visitor>
void describe(Visitor& visit, const BlobsOutcome& r) {
  visit(r.deleted, {.name = "deleted"});
  visit(r.bytes, {.name = "bytes", .help = "Their total size."});
}

Async<Handled> delete_blobs(State& api, http::Request& request, Query query) {
  VCP_CO_TRY(check_no_body(request));
  VCP_CO_TRY_ASSIGN(const WhichBlobs which, query.require(kWhichBlobs));
  VCP_CO_TRY_ASSIGN(auto owner, owner_to_free(request.principal, query));
  VCP_CO_TRY_ASSIGN(const auto used_before, query.get(kUsedBefore));
  VCP_CO_TRY_ASSIGN(const bool dry_run, query.get(kDryRun));
  server::BlobDeletion deletion({.owner = std::move(owner),
                                 .used_before = used_before.value_or(Time::max()),
                                 .only_orphaned = which == WhichBlobs::orphaned,
                                 .dry_run = dry_run});
  VCP_CO_TRY_ASSIGN(const auto done,
                    co_await run_steps(api, request.principal, std::move(deletion)));
  const BlobsOutcome outcome{.deleted = done.blobs(), .bytes = done.bytes()};
  co_return json_response(protocol::to_json(outcome, Empty::written));
}

}  // namespace

void add_blob_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::blobs);
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/blobs",
                 .roles = kSubmitters,
                 .summary = "Upload an input or a file for tasks",
                 .body = Body::bytes(endpoints.limits().blob_bytes),
                 .success = {.status = 201, .schema = "Blob", .or_existing = true},
                 .handler = post_blob});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/blobs",
                 .roles = kReaders,
                 .summary = "List blobs",
                 .parameters = {kLimit, kCursor},
                 .success = {.schema = "BlobList", .paged = true},
                 .handler = list_blobs});
  endpoints.add({.method = Method::post,
                 .path = "/api/v1/blobs/delete",
                 .roles = kSubmitters,
                 .summary = "Delete an owner's blobs that are not in use",
                 .parameters = {kWhichBlobs, kUsedBefore, kDryRun, kDeletionOwner},
                 .body = Body::ignored(),
                 .success = {.schema = "DeletedBlobs"},
                 .handler = delete_blobs});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/blobs/{id}",
                 .roles = kReaders,
                 .summary = "A blob",
                 .parameters = {kBlobId, kRenewBlob},
                 .lenient_query = true,
                 .success = {.schema = "Blob", .etag = true},
                 .handler = get_blob});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/blobs/{id}/content",
                 .roles = kReadersAndNodes,
                 .summary = "A blob's content",
                 .parameters = {kBlobId},
                 .success = {.media_type = kBytes, .ranges = true, .direct = true},
                 .handler = get_blob_content});
  endpoints.add(
      {.method = Method::del,
       .path = "/api/v1/blobs/{id}",
       .roles = kSubmitters,
       .summary = "Delete a blob; 409 while unfinished tasks need it",
       .detail = "Without `owner`, an administrator who has no such blob deletes another owner's.",
       .parameters = {kBlobId, kDeletionOwner},
       .lenient_query = true,
       .success = {.status = 204},
       .errors = {409},
       .handler = delete_blob});

  endpoints.define("Blob", response_schema("", BlobWithWarnings{}));
  endpoints.define("ContentLocation", response_schema("", protocol::ContentLocation{}));
  endpoints.define("ListedBlob", response_schema("", ListedBlob{}));
  endpoints.define("BlobList", list_schema("ListedBlob", "By owner and hash."));
  endpoints.define("DeletedBlobs", response_schema("", BlobsOutcome{}));
}

}  // namespace vcp::rest
