// SPDX-License-Identifier: Apache-2.0
// Handlers for the input files of tasks and the output files that they leave in /out.
#include <algorithm>

#include "content/routes/content.hpp"
#include "download.hpp"
#include "engine/local_content.hpp"
#include "records/payload.hpp"
#include "rest/authorization.hpp"
#include "rest/endpoint.hpp"
#include "rest/pagination.hpp"
#include "rest/responses.hpp"
#include "tasks.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/tar.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::rest {

using model::TaskFile;
using model::TaskPtr;

namespace {

constexpr std::uint32_t kMode = 0644;

constexpr Parameter kFilePath{"path", param::String{}, "The file's path, relative to `/out`."};
constexpr Parameter kGiven{
    "given", param::Flag{},
    "Whether to use the task's input files instead of its output files. A segment's input files "
    "include the state that it started from; 409 if that has been deleted."};

/// Returns the task named in the path. Fails with `conflict` if it has no output files.
Result<TaskPtr> find_task_with_files(State& api, const http::Request& request) {
  auto task = find_task(api, request);
  VCP_TRY(task);
  VCP_TRY(output_files_of(**task));
  return task;
}

const model::TaskFiles& files_of(const model::Task& task) { return task.result()->written->files; }

/// A task and either its output files or its input files.
struct ChosenFiles {
  TaskPtr task;
  const model::TaskFiles* files = nullptr;
};

Result<ChosenFiles> find_given_files(State& api, const http::Request& request) {
  static const model::TaskFiles kNoFiles;
  VCP_TRY_ASSIGN(const auto task, find_task(api, request));
  const model::TaskSpec& spec = *task->spec;
  if (spec.borrowed)
    return fail(Code::conflict, "the task has not received all of its input files");
  if (task->next && !spec.keep_state && spec.segment_index() > 0) {
    return fail(Code::conflict,
                "the run has continued, so the state of this segment is no longer kept");
  }
  return ChosenFiles{.task = task, .files = spec.files ? &*spec.files : &kNoFiles};
}

/// Finds the task's input files if `?given=true`, and otherwise its output files.
Result<ChosenFiles> choose_files(State& api, const http::Request& request, const Query& query) {
  VCP_TRY_ASSIGN(const bool given, query.get(kGiven));
  if (given) return find_given_files(api, request);
  VCP_TRY_ASSIGN(const auto task, find_task_with_files(api, request));
  return ChosenFiles{.task = task, .files = &files_of(*task)};
}

/// A tar archive of a task's files, generated as it is sent.
class Archive {
 public:
  Archive(const store::ContentStore& store, TaskPtr task) : store_(store), task_(std::move(task)) {}

  [[nodiscard]] std::uint64_t size() const {
    std::uint64_t bytes = tar::kEndBytes;
    for (const TaskFile& file : files_of(*task_).list) {
      bytes += header(file).size() + file.size + tar::padding(file.size);
    }
    return bytes;
  }

  /// Returns the next part, or an empty string at the end. Blocks on disk I/O.
  [[nodiscard]] Result<std::string> next() {
    std::string part;
    while (part.size() < kPart && !ended_) {
      VCP_TRY(add_to(part));
    }
    return part;
  }

 private:
  static constexpr std::size_t kPart = 1 << 20;

  [[nodiscard]] std::string header(const TaskFile& file) const {
    return tar::header(file.path, file.size, task_->updated_at, kMode);
  }

  [[nodiscard]] Result<> add_to(std::string& part) {
    const model::TaskFiles& files = files_of(*task_);
    if (next_ == files.list.size()) {
      part.append(tar::kEndBytes, '\0');
      ended_ = true;
      return {};
    }
    const TaskFile& file = files.list[next_];
    if (sent_ == 0) part += header(file);
    const auto length = static_cast<std::size_t>(std::min<std::uint64_t>(file.size - sent_, kPart));
    VCP_TRY_ASSIGN(const auto bytes, server::read_payload(files.contents[file.content], store_,
                                                          file.offset + sent_, length));
    if (bytes.size() != length) return damaged(file);
    hash_.update(bytes);
    part += bytes;
    sent_ += length;
    return sent_ == file.size ? end_file(file, part) : Result<>();
  }

  /// Fails, and lets the next request fetch a sound copy if there is one.
  [[nodiscard]] Result<> damaged(const TaskFile& file) const {
    const model::Payload& payload = files_of(*task_).contents[file.content];
    if (payload.content) store_.discard_copy(*payload.content);
    return fail(Code::corrupt, file.path + " is damaged on disk");
  }

  [[nodiscard]] Result<> end_file(const TaskFile& file, std::string& part) {
    if (std::exchange(hash_, Sha256()).finish() != file.sha256) return damaged(file);
    part.append(tar::padding(file.size), '\0');
    sent_ = 0;
    ++next_;
    return {};
  }

  const store::ContentStore& store_;
  TaskPtr task_;
  std::size_t next_ = 0;    // the index of the current file
  std::uint64_t sent_ = 0;  // the bytes of that file sent so far
  Sha256 hash_;
  bool ended_ = false;
};

Async<Handled> list_files(State& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  VCP_CO_TRY_ASSIGN(const auto chosen, choose_files(api, request, query));
  VCP_CO_TRY(co_await api.coordinator.durable(chosen.task->commit));

  const std::vector<TaskFile>& all = chosen.files->list;
  const auto begin = asked.cursor
                         ? std::ranges::upper_bound(all, *asked.cursor, {}, &TaskFile::path)
                         : all.begin();
  Pager pager(asked.limit, Pager::kAnySize);
  for (auto file = begin; file != all.end() && !pager.end_if_full(); ++file) {
    pager.add(protocol::to_json(*file, Empty::written), file->path);
  }
  co_return pager.response(request);
}

Async<Result<>> get_file(State& api, http::Exchange& exchange, Query query) {
  VCP_CO_TRY_ASSIGN(const auto chosen, choose_files(api, exchange.request(), query));
  const std::string_view path = exchange.request().param(kFilePath.name);
  VCP_CO_TRY_ASSIGN(auto download, file_download(chosen.task, *chosen.files, path));
  co_return co_await send_download(api, exchange, std::move(download));
}

Async<Result<>> get_files_archive(State& api, http::Exchange& exchange) {
  VCP_CO_TRY_ASSIGN(const auto task, find_task_with_files(api, exchange.request()));
  VCP_CO_TRY(co_await api.coordinator.durable(task->commit));
  std::vector<store::ContentStore::Kept> kept;
  for (const model::Payload& content : files_of(*task).contents) {
    if (!content.content) continue;
    auto local = co_await server::keep_local(api, *content.content);
    if (!local) co_return std::unexpected(unreadable(local.error()));
    kept.push_back(std::move(*local));
  }
  http::Response head{.status = 200, .content_type = kTar, .body = {}};
  mark_as_attachment(head, "files.tar");
  Archive archive(api.contents.files(), task);
  const Result<> started = co_await exchange.start(std::move(head), archive.size());
  // If we stop early, the client notices that the body is shorter than its Content-Length.
  while (started && check_token(api, exchange.request().principal)) {
    const auto part = co_await api.pools.quick.carry_on([&] { return archive.next(); });
    if (!part)
      spdlog::error("cannot send the files of a task: {}", unreadable(part.error()).message);
    if (!part || part->empty()) break;
    const Result<> written = co_await exchange.write(*part);
    if (!written) break;
  }
  co_return Result<>();
}

}  // namespace

void add_task_file_endpoints(Endpoints& endpoints) {
  endpoints.use_tag(Tag::tasks);
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/{id}/files",
                 .roles = kReaders,
                 .summary = "The files that a task left in `/out`; 409 if they are not available",
                 .parameters = {kTaskId, kLimit, kCursor, kGiven},
                 .success = {.schema = "TaskFileList", .paged = true},
                 .errors = {409},
                 .handler = list_files});
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/tasks/{id}/files.tar",
                 .roles = kReaders,
                 .summary = "All of a task's files as a tar archive; 409 if they are not available",
                 .parameters = {kTaskId},
                 .success = {.media_type = kTar},
                 .errors = {409},
                 .handler = get_files_archive});
  endpoints.add(
      {.method = Method::get,
       .path = "/api/v1/tasks/{id}/files/{path...}",
       .roles = kReaders,
       .summary = "One of a task's files, or a range of it; 409 if they are not available",
       .parameters = {kTaskId, kFilePath, kGiven},
       .lenient_query = true,
       .ignored_parameters = {kLimit.name, kCursor.name},
       .success = {.media_type = kBytes, .ranges = true},
       .errors = {409},
       .handler = get_file});

  endpoints.define("TaskFileList", list_schema("TaskFile", "Sorted by path."));
}

}  // namespace vcp::rest
