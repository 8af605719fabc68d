// SPDX-License-Identifier: Apache-2.0
#include "download.hpp"

#include <string>
#include <utility>

#include "render.hpp"
#include "rest/responses.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

namespace {

/// Describes a whole payload. `digest` is used only for inline bytes.
Download payload_download(const model::TaskPtr& task, const model::Payload& payload,
                          const Digest& digest, std::string filename) {
  return {.task = task,
          .payload = &payload,
          .size = payload.content ? payload.size : payload.bytes.size(),
          .sha256 = payload.content ? *payload.content : digest,
          .head = {.media_type = kBytes, .filename = std::move(filename)}};
}

}  // namespace

Download input_download(const model::TaskPtr& task) {
  const model::Payload& input = task->spec->input;
  return payload_download(task, input, sha256(input.bytes), "input");
}

Result<Download> output_download(const model::TaskPtr& task) {
  if (!has_output(*task)) {
    return fail(Code::conflict,
                "the task has no output: it is " + std::string(to_string(task->status)));
  }
  const model::TaskResult& result = *task->result();
  return payload_download(task, result.output, result.output_sha256, "output");
}

Result<const model::TaskFiles*> output_files_of(const model::Task& task) {
  if (!task.spec->keeps_files()) return fail(Code::conflict, "the task keeps no files");
  if (task.next && !task.spec->keep_state) {
    return fail(Code::conflict, "the next segment has the files: " + task.next->to_string());
  }
  if (!has_output(task)) {
    return fail(Code::conflict,
                "the task has no files: it is " + std::string(to_string(task.status)));
  }
  return &task.result()->written->files;
}

Result<Download> file_download(const model::TaskPtr& task, const model::TaskFiles& files,
                               std::string_view path) {
  const model::TaskFile* const file = files.find(path);
  if (file == nullptr) return not_found("file");
  const std::string_view name = path.substr(path.rfind('/') + 1);
  return Download{.task = task,
                  .payload = &files.contents[file->content],
                  .offset = file->offset,
                  .size = file->size,
                  .sha256 = file->sha256,
                  .head = {.media_type = kBytes, .filename = std::string(name)}};
}

Async<Result<>> send_download(State& api, http::Exchange& exchange, Download download) {
  VCP_CO_TRY(co_await api.coordinator.durable(download.task->commit));
  const model::Payload& payload = *download.payload;
  if (payload.content) {
    const StoredBytes bytes{.content = *payload.content,
                            .offset = download.offset,
                            .size = download.size,
                            .sha256 = download.sha256};
    co_return co_await send_content(api, exchange, bytes, std::move(download.head));
  }
  co_return co_await send_bytes(exchange, payload.bytes.substr(download.offset, download.size),
                                download.sha256, std::move(download.head));
}

}  // namespace vcp::rest
