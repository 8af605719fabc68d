// SPDX-License-Identifier: Apache-2.0
// The query parameters that select tasks.
#pragma once

#include <string_view>
#include <vector>

#include "rest/parameter.hpp"
#include "tasks/task_store.hpp"

namespace vcp::rest {

/// A list of task ids, separated by commas.
struct TaskIdList {
  [[nodiscard]] static Parsed<std::vector<TaskId>> parse(std::string_view text);
  [[nodiscard]] static Schema schema() { return Schema::string(); }
};

/// A tag as KEY=VALUE.
struct TagFilter {
  static constexpr bool kRepeatable = true;

  [[nodiscard]] static Parsed<server::Tag> parse(std::string_view text);
  [[nodiscard]] static Schema schema() {
    return Schema::array(Schema::string().pattern("^[^=]+="));
  }
};

inline constexpr Parameter kTaskIds{"ids", TaskIdList{},
                                    "Up to 200 task ids, separated by commas. Unknown ones are "
                                    "left out. Only `cursor` can be combined with this."};
inline constexpr Parameter kTaskStatus{"status", param::Choice<model::TaskStatus>{"TaskStatus"},
                                       "Only tasks in this state."};
inline constexpr Parameter kTaskType{"task_type", param::Choice<model::TaskType>{"TaskType"},
                                     "Only tasks of this type."};
inline constexpr Parameter kTaskModule{"module_id", param::Id<Digest>{"Digest"},
                                       "Only tasks of this module."};
inline constexpr Parameter kTaskName{"name", param::String{.may_be_empty = false},
                                     "Only tasks with this name."};
inline constexpr Parameter kTaskTag{
    "tag", TagFilter{}, "Only tasks with this tag, as KEY=VALUE. Repeat it to require several."};
inline constexpr Parameter kCreatedAfter{"created_after", param::Timestamp{},
                                         "Only tasks created after this time."};
inline constexpr Parameter kCreatedBefore{"created_before", param::Timestamp{},
                                          "Only tasks created before this time."};

/// Parses all of the filters above except `ids`. Leaves the owner unset.
[[nodiscard]] Result<server::TaskFilter> task_filter_of(const Query& query);

}  // namespace vcp::rest
