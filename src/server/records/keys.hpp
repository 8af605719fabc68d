// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/model/node.hpp"
#include "vcp/model/task.hpp"
#include "vcp/store/backend.hpp"

/// The keys under which records and index entries are stored.
namespace vcp::server {

/// Returns a key that sorts by `owner`, then by `rest`.
[[nodiscard]] std::string owned_key(std::string_view owner, std::string_view rest);

/// A key and value by which task lists can be filtered. An empty key stands for the task's name.
using Tag = std::pair<std::string, std::string>;
[[nodiscard]] bool has_tag(const model::TaskSpec& spec, const Tag& tag);

/// Returns the prefix in Table::by_tag of the owner's tasks with this tag. If `owner` is empty,
/// the prefix covers the tasks of all owners.
[[nodiscard]] std::string tag_prefix(std::string_view owner, const Tag& tag);

/// Returns all of a task's keys in Table::by_tag.
[[nodiscard]] std::vector<std::string> tag_keys(const model::Task& task);

/// Returns the key in Table::set_tasks for a position in a set.
[[nodiscard]] std::string place_key(const model::SetPosition& place);

/// Returns the prefix in Table::meta of the tasks that a retry or a segment replaced in this set.
[[nodiscard]] std::string replaced_prefix(const model::SetId& set);

/// Records that `task` was replaced in its set, so that it is deleted with the set.
void note_replaced(store::Batch& batch, const model::SetId& set, const TaskId& task);

/// Returns the key in Table::meta that exists while a repair submits the cancelled rows of a set.
[[nodiscard]] std::string restart_key(const model::SetId& set);

/// The keys in Table::meta of the nodes that were caught and then removed.
inline constexpr std::string_view kOffenderKeys = "offender/";
inline constexpr std::string_view kOffenderKeysEnd = "offender0";
[[nodiscard]] std::string offender_key(const model::Node& node);

/// The keys in Table::meta of all nodes that were removed, in the same form.
inline constexpr std::string_view kDepartedKeys = "departed/";
[[nodiscard]] std::string departed_key(const model::Node& node);

/// The keys in Table::meta of the tasks whose results are wrong, with no node to blame. Each is
/// followed by the task's id, which is also its value.
inline constexpr std::string_view kRefutedKeys = "refuted/";
inline constexpr std::string_view kRefutedKeysEnd = "refuted0";

/// Returns the key in Table::proofs for a task completed by `proof`. `owned` is its `owned_key`.
[[nodiscard]] std::string proof_key(const Digest& proof, std::string_view owned);

}  // namespace vcp::server
