// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "response_types.hpp"
#include "session.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/try.hpp"

/// Reads the server's responses into the types of response_types.hpp. A member that is absent or
/// null keeps its default, and unknown members are ignored, so that older and newer servers work
/// too. To read a further member, add its name to scripts/generate-responses.
namespace vcp::cli {

/// One event of a task's stream: a part of its log, or its end. Events have no OpenAPI schema.
struct TaskEvent {
  std::optional<std::string> text;
  std::optional<std::string> status;
  std::optional<std::uint64_t> from;
  std::uint64_t omitted_bytes = 0;
  bool log_truncated = false;

  void describe(auto visit) {
    visit("text", text, "status", status, "from", from, "omitted_bytes", omitted_bytes,
          "log_truncated", log_truncated);
  }
};

[[nodiscard]] inline bool is_completed(const TaskInfo& task) { return task.status == "completed"; }

[[nodiscard]] inline bool has_ended(const TaskInfo& task) {
  return is_completed(task) || task.status == "failed" || task.status == "cancelled";
}

/// Returns the number of a segment in its run, from 1.
[[nodiscard]] inline std::uint64_t segment_number(const TaskInfo& task) {
  return task.segment_index.value_or(task.set_index) + 1;
}

/// Returns whether the files that the program writes are part of the result.
[[nodiscard]] inline bool keeps_files(const TaskInfo& task) {
  return task.result && !task.result->files_sha256.empty();
}

/// Says how the task ended, such as "failed: trap: unreachable" or "cancelled by the submitter".
[[nodiscard]] std::string outcome_of(const TaskInfo& task);

/// Decodes the output. Fails with `malformed` if it is not base64.
[[nodiscard]] Result<std::string> output_of(const TaskInfo& task);

/// Returns whether the module imports a function, assuming so if the server does not say.
[[nodiscard]] bool may_import(const ModuleSummary& module, std::string_view function);

/// Parses a response. Fails with `malformed` if it is not JSON, or if a
/// member has the wrong type.
template <class Response>
[[nodiscard]] Result<Response> parse_response(std::string_view text);

/// Sends a GET and parses the response.
template <class Response>
[[nodiscard]] Result<Response> fetch(Session& session, std::string target) {
  VCP_TRY_ASSIGN(const std::string text, session.get(std::move(target)));
  return parse_response<Response>(text);
}

/// Returns one string member of a response, or "" if it has none. Passes on a request's error.
[[nodiscard]] Result<std::string> string_member(const Result<std::string>& response,
                                                std::string_view name);

}  // namespace vcp::cli
