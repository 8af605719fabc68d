// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>

#include "content/routes/content.hpp"
#include "vcp/model/task.hpp"

namespace vcp::rest {

/// A task's input, its output or one of its files, ready to be sent.
struct Download {
  model::TaskPtr task = {};
  const model::Payload* payload = nullptr;  ///< points into `task`
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
  Digest sha256 = {};
  ContentHead head = {};
};

[[nodiscard]] Download input_download(const model::TaskPtr& task);

/// Fails with `conflict` if the task has no output.
[[nodiscard]] Result<Download> output_download(const model::TaskPtr& task);

/// Returns the files that the task left in /out. Fails with `conflict` if they are not available.
[[nodiscard]] Result<const model::TaskFiles*> output_files_of(const model::Task& task);

/// Finds a file among `files`, which must belong to the task. Fails with `not_found`.
[[nodiscard]] Result<Download> file_download(const model::TaskPtr& task,
                                             const model::TaskFiles& files, std::string_view path);

/// Sends the download once its task is durable.
[[nodiscard]] Async<Result<>> send_download(State& api, http::Exchange& exchange,
                                            Download download);

}  // namespace vcp::rest
