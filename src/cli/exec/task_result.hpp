// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "api/responses.hpp"
#include "journal.hpp"
#include "vcp/base/system/mapped_file.hpp"

namespace vcp::cli::exec {

/// All that a completed task has left. It is well-formed, but a node may have chosen any of it.
struct TaskResult {
  std::optional<MappedFile> archive;              ///< owns the bytes of the views
  std::map<std::string, std::string_view> files;  ///< by absolute, normal path
  std::string_view output;
  std::string_view errors;
  bool has_journal = false;
  Journal journal;  ///< empty unless `has_journal`
};

/// Downloads a task's files into an unnamed temporary file, and checks their hashes. `folder` is
/// the working folder. Without a journal, the streams are not among the files, and stay empty.
[[nodiscard]] Result<TaskResult> download_result(Session& session, const TaskInfo& task,
                                                 const std::string& folder, bool has_journal);

}  // namespace vcp::cli::exec
