// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/json.hpp"

/// Reads the coordinator's responses, and decides whether they are right.
namespace vcp::load {

/// The reason why a request or a task does not count as a success.
struct Failure {
  std::string reason;          ///< one of a few, by which failures are counted
  std::string example = {};    ///< the server's explanation
  bool is_unfinished = false;  ///< whether the wait for it was given up
};

/// The one reason that no threshold tolerates.
inline constexpr const char* kWrongOutput = "wrong output";

/// Returns a member of an object, or 0 if it is missing or has another type.
[[nodiscard]] std::uint64_t count_in(const json::Value& object, std::string_view name);

/// Returns the explanation in a problem document or a batch's line. Other bodies give "", because
/// they may contain secrets, and reports are published.
[[nodiscard]] std::string problem_in(std::string_view body);

[[nodiscard]] Failure unexpected_status(unsigned status, std::string_view body);

/// Finds the id in the response to a submission. It runs under load, so it parses nothing else.
[[nodiscard]] std::optional<TaskId> submitted_id(std::string_view body);

/// Returns nothing if the task has completed and has the expected `output`, if there is one.
[[nodiscard]] std::optional<Failure> failure_of(const json::Value& task,
                                                const std::optional<Digest>& output);

}  // namespace vcp::load
