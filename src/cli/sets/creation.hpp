// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "api/responses.hpp"
#include "api/session.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli {

struct SetTerms {
  std::string name = {};
  std::uint32_t tasks = 0;
  std::string on_failure = {};
  bool copies = false;
};

/// Returns the submission of a set's task. It may be asked for the same task again.
using MakeSubmission = std::function<Result<std::string>(const std::string& set, std::uint32_t)>;

/// Returns what messages call the task with this index.
using NameTask = std::function<std::string(std::uint32_t)>;

/// Creates a set, submits its tasks, and returns its id. Cancels the set if a task is refused or a
/// signal arrives first.
[[nodiscard]] Result<std::string> create_set(Session& session, const SetTerms& terms,
                                             const MakeSubmission& make, const NameTask& name);

/// Prints a warning if the set was stopped before all of its tasks had been submitted.
void warn_if_incomplete(const SetInfo& set);

}  // namespace vcp::cli
