// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "rest/endpoint.hpp"
#include "vcp/model/task.hpp"

namespace vcp::rest {

/// The start of the Location header of a new task.
inline constexpr std::string_view kTaskLocation = "/api/v1/tasks/";

inline constexpr Parameter kTaskId{"id", param::Id<TaskId>{"TaskId"}, "The task's id."};
inline constexpr Parameter kTaskWait{"wait", param::Seconds{.greatest = 3'600},
                                     "How many seconds to wait for the task to end."};

/// Returns the task named in the path, if the caller may see it.
[[nodiscard]] Result<model::TaskPtr> find_task(State& api, const http::Request& request);

/// Waits until the task ends or `wait` elapses, and returns its current state.
[[nodiscard]] Async<Result<model::TaskPtr>> wait_for_task(WatchState& api,
                                                          const http::Request& request, TaskId id,
                                                          Duration wait);

/// Renders a task in full, reading its output from disk if necessary.
[[nodiscard]] Async<Result<std::string>> render_with_output(State& api, model::TaskPtr task);

}  // namespace vcp::rest
