// SPDX-License-Identifier: Apache-2.0
// Serves the output and files in a task's last verified state.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "partial_output.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/openapi/member_schemas.hpp"
#include "rest/responses.hpp"
#include "tasks/routes/tasks.hpp"
#include "vcp/base/tar.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::rest {

namespace {

constexpr Parameter kPartialPath{"path", param::String{}, "The file's path, relative to `/out`."};
constexpr Parameter kPartialState{
    "state", param::Id<Digest>{"Digest"},
    "The `state` of an earlier response; 409 if the task has replaced that state since."};

struct PartialFileResponse {
  std::string_view path = {};
  std::uint64_t size = 0;
};

template <class Visitor>
void describe(Visitor& visit, const PartialFileResponse& r) {
  visit(r.path, {.name = "path"});
  visit(r.size, {.name = "size"});
}

struct PartialResponse {
  const PartialOutput& partial;
};

template <class Visitor>
void describe(Visitor& visit, const PartialResponse& r) {
  const PartialOutput& partial = r.partial;
  const std::uint64_t omitted = partial.saved.files_omitted;
  std::vector<PartialFileResponse> files;
  for (const auto& [path, content] : partial.saved.files) {
    files.push_back({.path = path, .size = content.size});
  }
  visit(true, {.name = "incomplete", .help = "Always true. No receipt covers these bytes."});
  visit(partial.checkpoint.hash, {.name = "state", .help = "The hash of the state."});
  visit(partial.checkpoints, {.name = "checkpoints", .help = "The number of its checkpoint."});
  visit(partial.checkpoint.gas, {.name = "gas_used", .help = "It may exceed 2^53."});
  visit(partial.is_suspect ? &partial.is_suspect : nullptr,
        {.name = "suspect",
         .help = "True if the state rests on a node that was caught.",
         .empty = Empty::left_out});
  visit(partial.saved.output.size, {.name = "output_size", .help = "In bytes."});
  visit(files, {.name = "files", .help = "Sorted by path.", .schema = "PartialFile"});
  visit(omitted > 0 ? &omitted : nullptr,
        {.name = "files_omitted",
         .help = "How many more files have too long a path, or exceed `limits.files_bytes`.",
         .empty = Empty::left_out});
}

/// The body of a response, which is read from several sources as it is sent.
class PartialBody {
 public:
  void add(ByteSource source) {
    size_ += source.size;
    if (source.size > 0) sources_.push_back(std::move(source));
  }

  void add_text(const std::string& text) {
    add({.size = text.size(), .read = [text](std::uint64_t offset, std::span<char> out) {
           return Result<std::size_t>(text.copy(out.data(), out.size(), offset));
         }});
  }

  [[nodiscard]] std::uint64_t size() const { return size_; }

  /// Returns the next part, or an empty string at the end. Blocks on disk I/O.
  [[nodiscard]] Result<std::string> next() {
    constexpr std::size_t kBodyPartBytes = 1 << 20;
    std::string part(kBodyPartBytes, '\0');
    std::size_t filled = 0;
    while (filled < part.size() && current_ < sources_.size()) {
      const ByteSource& source = sources_[current_];
      VCP_TRY_ASSIGN(const auto count, source.read(offset_, std::span(part).subspan(filled)));
      filled += count;
      offset_ += count;
      if (offset_ < source.size) continue;
      ++current_;
      offset_ = 0;
    }
    part.resize(filled);
    return part;
  }

 private:
  std::vector<ByteSource> sources_;
  std::uint64_t size_ = 0;
  std::size_t current_ = 0;
  std::uint64_t offset_ = 0;  // in the current source
};

/// Sends a body. Damage in its first part is an error. Later damage ends the response early, so the
/// client notices that the body is shorter than its Content-Length.
Async<Result<>> send_partial(State& api, http::Exchange& exchange, const PartialOutput& partial,
                             PartialBody& body, std::string_view type, std::string_view filename) {
  const auto read = [&]() -> Result<std::string> {
    Result<std::string> bytes = body.next();
    if (!bytes) return std::unexpected(unreadable_state(api, partial, bytes.error()));
    return bytes;
  };
  Result<std::string> part = co_await api.pools.quick.run(read);
  VCP_CO_TRY(part);
  http::Response head{.status = 200, .content_type = type, .body = {}};
  mark_as_attachment(head, filename);
  Result<> sent = co_await exchange.start(std::move(head), body.size());
  while (sent && part && !part->empty() && check_token(api, exchange.request().principal)) {
    sent = co_await exchange.write(*part);
    part = co_await api.pools.quick.carry_on(read);
  }
  co_return Result<>();
}

Async<Result<PartialOutput>> find_partial(State& api, const http::Request& request,
                                          const Query& query, PartialScope scope) {
  VCP_CO_TRY_ASSIGN(const auto state, query.get(kPartialState));
  VCP_CO_TRY_ASSIGN(const auto task, find_task(api, request));
  co_return co_await open_partial_output(api, task, state, scope);
}

Async<Handled> get_partial(State& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto partial,
                    co_await find_partial(api, request, query, PartialScope::output_and_files));
  const PartialResponse response{partial};
  co_return json_response(protocol::to_json(response, Empty::written));
}

Async<Result<>> get_partial_output(State& api, http::Exchange& exchange, Query query) {
  VCP_CO_TRY_ASSIGN(const auto partial,
                    co_await find_partial(api, exchange.request(), query, PartialScope::output));
  PartialBody body;
  body.add(partial.saved.output);
  co_return co_await send_partial(api, exchange, partial, body, kBytes, "partial-output");
}

Async<Result<>> get_partial_file(State& api, http::Exchange& exchange, Query query) {
  const http::Request& request = exchange.request();
  VCP_CO_TRY_ASSIGN(const auto partial,
                    co_await find_partial(api, request, query, PartialScope::output_and_files));
  const std::string_view path = request.param(kPartialPath.name);
  const auto file = std::ranges::find(partial.saved.files, path, &wasm::SavedOutput::File::path);
  if (file == partial.saved.files.end()) co_return not_found("file");
  PartialBody body;
  body.add(file->content);
  const std::string_view name = path.substr(path.rfind('/') + 1);
  co_return co_await send_partial(api, exchange, partial, body, kBytes, name);
}

PartialBody partial_archive(const PartialOutput& partial) {
  constexpr std::uint32_t kPartialFileMode = 0644;
  PartialBody body;
  for (const auto& [path, content] : partial.saved.files) {
    body.add_text(tar::header(path, content.size, partial.task->updated_at, kPartialFileMode));
    body.add(content);
    body.add_text(std::string(tar::padding(content.size), '\0'));
  }
  body.add_text(std::string(tar::kEndBytes, '\0'));
  return body;
}

Async<Result<>> get_partial_archive(State& api, http::Exchange& exchange, Query query) {
  const http::Request& request = exchange.request();
  VCP_CO_TRY_ASSIGN(const auto partial,
                    co_await find_partial(api, request, query, PartialScope::output_and_files));
  PartialBody body = partial_archive(partial);
  co_return co_await send_partial(api, exchange, partial, body, kTar, "partial-files.tar");
}

}  // namespace

void add_partial_output_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add(
      {.method = Method::get,
       .path = "/api/v1/tasks/{id}/partial",
       .roles = kReaders,
       .summary = "What a task had written at its last verified state; 409 if it has none",
       .parameters = {kTaskId, kPartialState},
       .success = {.schema = "PartialOutput"},
       .errors = {409},
       .handler = get_partial});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/{id}/partial/output",
                 .roles = kReaders,
                 .summary = "The incomplete output in a task's last verified state",
                 .parameters = {kTaskId, kPartialState},
                 .success = {.media_type = kBytes},
                 .errors = {409},
                 .handler = get_partial_output});
  endpoints.add(
      {.method = Method::get,
       .path = "/api/v1/tasks/{id}/partial/files.tar",
       .roles = kReaders,
       .summary = "The incomplete files in a task's last verified state, as a tar archive",
       .parameters = {kTaskId, kPartialState},
       .success = {.media_type = kTar},
       .errors = {409},
       .handler = get_partial_archive});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/{id}/partial/files/{path...}",
                 .roles = kReaders,
                 .summary = "One incomplete file in a task's last verified state",
                 .parameters = {kTaskId, kPartialPath, kPartialState},
                 .success = {.media_type = kBytes},
                 .errors = {409},
                 .handler = get_partial_file});

  const PartialOutput nothing;
  endpoints.define("PartialFile", response_schema("", PartialFileResponse{}));
  endpoints.define("PartialOutput", response_schema("", PartialResponse{nothing}));
}

}  // namespace vcp::rest
