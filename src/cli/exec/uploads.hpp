// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "api/responses.hpp"
#include "api/session.hpp"
#include "file_stamp.hpp"

/// Sends files and modules, without reading those again that have not changed.
namespace vcp::cli::exec {

/// A file's content in a submission.
struct Content {
  std::string bytes = {};
  std::string blob_id = {};  ///< replaces `bytes` unless it is empty
};

/// Prepares a file for a submission, in which `room` more bytes fit inline. Fails with `conflict`
/// if the file cannot be read or no longer has this stamp.
[[nodiscard]] Result<Content> send_file(Session& session, const std::string& path,
                                        const FileStamp& stamp, std::size_t room);

[[nodiscard]] Result<Content> send_bytes(Session& session, std::string bytes);

/// Works like find_module(), but uploads a file only if the server lacks it.
[[nodiscard]] Result<ModuleSummary> send_module(Session& session, const std::string& module);

}  // namespace vcp::cli::exec
