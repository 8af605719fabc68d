// SPDX-License-Identifier: Apache-2.0
// The query parameters that select tasks.
#pragma once

#include <string_view>
#include <vector>

#include "rest/choices.hpp"
#include "rest/parameter.hpp"
#include "state/tasks/task_store.hpp"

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

/// One or more states. The schema describes only one, so that generated clients keep the enum type
/// that they had in release 0.2.0. With `anyOf`, openapi-generator would lose that type too.
struct TaskStatusList {
  [[nodiscard]] static Parsed<server::EnumSet<model::TaskStatus>> parse(std::string_view text) {
    return param::Choices<model::TaskStatus>::parse(text);
  }

  [[nodiscard]] static Schema schema() { return Schema::named("TaskStatus"); }
};

inline constexpr Parameter kTaskIds{"ids", TaskIdList{},
                                    "Up to 200 task ids, separated by commas. Unknown ones are "
                                    "left out. Only `cursor` and `limit` can be combined with "
                                    "this; without `limit`, a page holds as many as fit."};
inline constexpr Parameter kTaskStatus{
    "status", TaskStatusList{},
    "Only tasks in this state. The server also accepts several, separated by commas."};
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
inline constexpr Parameter kUpdatedAfter{"updated_after", param::Timestamp{},
                                         "Only those that last changed after this time."};
inline constexpr Parameter kUpdatedBefore{"updated_before", param::Timestamp{},
                                          "Only those that last changed before this time."};
inline constexpr Parameter kTaskNode{
    "node_id", param::String{.may_be_empty = false},
    "Only tasks that this node is running, or for which it returned a result."};
inline constexpr Parameter kNameContains{
    "name_contains", param::String{.may_be_empty = false},
    "Only tasks whose name contains this text, ignoring the case of ASCII letters."};
inline constexpr Parameter kFirstOfSets{
    "first_of_sets", param::Flag{},
    "Whether to leave out the tasks of sets, except those with index 0."};

/// Parses all of the filters above except `ids`. Leaves the owner unset.
[[nodiscard]] Result<server::TaskFilter> task_filter_of(const Query& query);

/// Returns whether the query has one of the filters by which tasks are cancelled or deleted.
[[nodiscard]] bool has_bulk_filter(const Query& query);

inline constexpr Parameter kTaskOwner{
    "owner", param::String{.named_schema = "Owner", .may_be_empty = false},
    "Only tasks of this owner. Only administrators can name another owner."};

/// Returns the owner whose tasks to list, or nothing for all owners.
[[nodiscard]] Result<std::optional<std::string>> listed_owner(const http::Principal& who,
                                                              const Query& query);

}  // namespace vcp::rest
