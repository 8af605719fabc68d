// SPDX-License-Identifier: Apache-2.0
#include "content.hpp"

#include <algorithm>

#include "engine/local_content.hpp"
#include "nodes/commands.hpp"
#include "rest/authorization.hpp"
#include "rest/responses.hpp"
#include "vcp/base/http_date.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"
#include "vcp/http/conditions.hpp"

namespace vcp::rest {

using http::Exchange;
using http::Response;

namespace {

constexpr std::size_t kPart = 256 * 1024;

/// Content up to this size is read and verified in full before any of it is sent.
constexpr std::uint64_t kCheckedBytes = 4 << 20;

/// Reads and verifies small content. For large content, only checks that the file is long enough,
/// and returns an empty string. A damaged copy is replaced if possible.
Result<std::string> open_content(const store::ContentStore& files, const StoredBytes& wanted) {
  if (wanted.size <= kCheckedBytes) {
    auto bytes = files.read(wanted.content, wanted.offset, wanted.size);
    if (!bytes || sha256(*bytes) == wanted.sha256) return bytes;
    VCP_TRY(files.replace_copy(wanted.content));
    return files.read(wanted.content, wanted.offset, wanted.size);
  }
  VCP_TRY_ASSIGN(const auto present, files.size(wanted.content));
  if (present < wanted.offset + wanted.size) {
    VCP_TRY(files.replace_copy(wanted.content));
  }
  return std::string();
}

/// Converts a read error as `unreadable` does, except that missing content without any references
/// is reported as deleted: that happened during the request.
Error deleted_or_unreadable(State& api, const Digest& content, Error error) {
  if (error.code == Code::not_found) {
    const auto references = api.views.store.get(store::Table::content, content.view());
    if (references && !*references)
      return fail(Code::not_found, "the content has just been deleted").error();
  }
  return unreadable(std::move(error));
}

/// Returns the status and headers of a response that carries the full content.
Response whole_head(const ContentHead& content, const Digest& digest) {
  Response head{
      .status = 200, .content_type = content.media_type, .body = {}, .headers = content.headers};
  head.headers.emplace_back("Accept-Ranges", "bytes");
  head.headers.emplace_back("ETag", "\"" + digest.hex() + "\"");
  mark_as_attachment(head, content.filename);
  return head;
}

/// Returns whether to honour the Range header: only for GET, and only if any If-Range matches.
bool wants_range(const http::Request& request, const Response& head) {
  if (request.method != http::Method::get || !request.has_header("Range")) return false;
  if (!request.has_header("If-Range")) return true;
  const std::string_view known = request.header("If-Range");
  return std::ranges::any_of(head.headers, [known](const auto& header) {
    return (header.first == "ETag" || header.first == "Last-Modified") && header.second == known;
  });
}

/// Returns the byte range to send, and turns `head` into a 206 if the request asks for a range.
/// Fails if that range is not satisfiable.
Result<http::ByteRange> choose_range(const http::Request& request, std::uint64_t size,
                                     Response& head) {
  if (!wants_range(request, head)) return http::ByteRange{.offset = 0, .length = size};
  VCP_TRY_ASSIGN(const auto range, http::parse_range(request.header("Range"), size));
  if (!range) return http::ByteRange{.offset = 0, .length = size};
  const auto [offset, length] = *range;
  head.status = 206;
  head.headers.emplace_back("Content-Range", "bytes " + std::to_string(offset) + "-" +
                                                 std::to_string(offset + length - 1) + "/" +
                                                 std::to_string(size));
  return *range;
}

/// Returns the response for bytes in memory, after applying the request's conditions and range.
Response bytes_response(const http::Request& request, std::string_view bytes, const Digest& digest,
                        const ContentHead& content) {
  Response response = whole_head(content, digest);
  if (auto instead = http::check_preconditions(request, response)) return std::move(*instead);
  const auto range = choose_range(request, bytes.size(), response);
  if (!range) return http::range_not_satisfiable(bytes.size());
  response.body = bytes.substr(range->offset, range->length);
  return response;
}

/// Streams `range` of large content. The header has been sent, so an error can only be signalled by
/// stopping early: the client notices that the body is shorter than its Content-Length.
Async<void> stream_range(State& api, Exchange& exchange, StoredBytes wanted,
                         http::ByteRange range) {
  std::uint64_t offset = wanted.offset + range.offset;
  std::uint64_t left = range.length;
  const bool whole = left == wanted.size;
  Sha256 sent_so_far;
  while (left > 0 && check_token(api, exchange.request().principal)) {
    const auto read = [&] {
      const auto length = static_cast<std::size_t>(std::min<std::uint64_t>(left, kPart));
      return api.contents.files().read(wanted.content, offset, length);
    };
    const auto part = co_await api.pools.quick.carry_on(read);
    if (!part || part->empty()) co_return;
    offset += part->size();
    left -= part->size();
    if (whole) sent_so_far.update(*part);
    if (whole && left == 0 && sent_so_far.finish() != wanted.sha256) {
      spdlog::error("content {} is damaged on disk: withholding its last part",
                    wanted.content.to_string());
      api.contents.files().discard_copy(wanted.content);
      co_return;
    }
    const Result<> written = co_await exchange.write(*part);
    if (!written) co_return;
  }
}

}  // namespace

std::pair<std::string, std::string> last_modified(Time time) {
  return {"Last-Modified", to_http_date(std::chrono::floor<std::chrono::seconds>(time))};
}

Error unreadable(Error error) {
  if (error.code == Code::io) spdlog::error("{}", error.message);
  if (error.code != Code::not_found && error.code != Code::corrupt) return error;
  error.code = Code::corrupt;
  spdlog::error("{}", error.message);
  error.message += ". Uploading the same bytes again, as a module or a blob, repairs it";
  return error;
}

Async<Result<>> send_content(State& api, Exchange& exchange, Digest digest, std::uint64_t size,
                             ContentHead content) {
  const StoredBytes whole{.content = digest, .size = size, .sha256 = digest};
  return send_content(api, exchange, whole, std::move(content));
}

Async<Result<>> send_content(State& api, Exchange& exchange, StoredBytes wanted,
                             ContentHead content) {
  const auto kept = co_await server::keep_local(api, wanted.content);
  if (!kept) co_return std::unexpected(deleted_or_unreadable(api, wanted.content, kept.error()));
  auto bytes =
      co_await api.pools.quick.run([&] { return open_content(api.contents.files(), wanted); });
  if (!bytes) co_return std::unexpected(deleted_or_unreadable(api, wanted.content, bytes.error()));
  if (wanted.size <= kCheckedBytes) {
    co_return co_await send_bytes(exchange, std::move(*bytes), wanted.sha256, std::move(content));
  }

  Response head = whole_head(content, wanted.sha256);
  std::optional<Response> instead = http::check_preconditions(exchange.request(), head);
  const auto range = choose_range(exchange.request(), wanted.size, head);
  if (!instead && !range) instead = http::range_not_satisfiable(wanted.size);
  if (instead) {
    co_await send_response(exchange, std::move(*instead));
    co_return Result<>();
  }
  const Result<> started = co_await exchange.start(std::move(head), range->length);
  if (started) co_await stream_range(api, exchange, wanted, *range);
  co_return Result<>();
}

Async<Result<>> send_bytes(Exchange& exchange, std::string bytes, Digest digest,
                           ContentHead content) {
  Response response = bytes_response(exchange.request(), bytes, digest, content);
  co_await send_response(exchange, std::move(response));
  co_return Result<>();
}

Result<> check_storage(State& api, const std::string& owner, std::string_view bytes) {
  VCP_TRY(api.contents.has_room(bytes.size()));
  const Result<> may = api.views.may_store(owner, bytes.size());
  // Stored content does not count twice, but hashing is only worthwhile if the size check failed.
  if (may || bytes.empty()) return may;
  return api.views.may_store(owner, server::StoredFile{sha256(bytes), bytes.size()});
}

Async<Result<ReceivedContent>> receive_content(State& api, Exchange& exchange, std::string owner,
                                               CheckPart check) {
  auto writer = co_await api.pools.quick.run([&] { return api.contents.create(); });
  VCP_CO_TRY(writer);
  while (true) {
    VCP_CO_TRY_ASSIGN(const auto part, co_await exchange.read());
    VCP_CO_TRY(check_token(api, exchange.request().principal));
    // Checking and writing a part only touch memory, so they are not worth a trip to the pool.
    VCP_CO_TRY(check(part));
    if (part.empty()) break;
    // Earlier parts have already been deducted from the free space.
    VCP_CO_TRY(api.contents.has_room(part.size()));
    VCP_CO_TRY(api.views.may_receive(owner, writer->size() + part.size()));
    VCP_CO_TRY(writer->append(part));
  }
  const std::uint64_t size = writer->size();
  server::Pool& pool = api.pools.for_content();
  VCP_CO_TRY_ASSIGN(
      auto pin, co_await pool.carry_on([&] { return api.contents.finish(std::move(*writer)); }));
  VCP_CO_TRY(api.views.may_store(owner, server::StoredFile{pin.digest(), size}));
  co_return ReceivedContent{.pin = std::move(pin), .size = size};
}

Async<Result<bool>> holds_lease_for(State& api, std::string node, Digest digest) {
  return api.coordinator.send(server::NeedsContent{.node = {std::move(node)}, .content = digest});
}

std::vector<protocol::PublishedModule> modules_to_prepare(const State& api) {
  constexpr std::uint64_t kQuicklyCompiledBytes = 1 << 20;
  constexpr std::size_t kMaxConsidered = 1'000;
  std::vector<protocol::PublishedModule> modules;
  const std::string publisher(server::kPublisher);
  for (const auto& module : api.views.modules.list(publisher, std::nullopt, kMaxConsidered)) {
    // A published module that has lost its name was replaced by a newer one.
    if (module->name.empty() || module->size < kQuicklyCompiledBytes) continue;
    modules.push_back({.module_id = module->digest, .size = module->size});
  }
  std::ranges::sort(modules, {}, &protocol::PublishedModule::size);
  modules.resize(std::min<std::size_t>(modules.size(), protocol::kMaxModulesToPrepare));
  return modules;
}

Async<Result<std::string>> read_payload(State& api, const model::Payload& payload) {
  if (!payload.content) co_return payload.bytes;
  const auto kept = co_await server::keep_local(api, *payload.content);
  if (!kept) co_return std::unexpected(deleted_or_unreadable(api, *payload.content, kept.error()));
  auto bytes = co_await api.pools.quick.carry_on(
      [&] { return api.contents.files().read(*payload.content); });
  if (!bytes)
    co_return std::unexpected(deleted_or_unreadable(api, *payload.content, bytes.error()));
  co_return bytes;
}

}  // namespace vcp::rest
