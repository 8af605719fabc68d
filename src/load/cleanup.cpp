// SPDX-License-Identifier: Apache-2.0
#include "cleanup.hpp"

#include <fmt/format.h>

#include "interruption.hpp"
#include "own_tasks.hpp"
#include "responses.hpp"
#include "task_template.hpp"
#include "vcp/base/try.hpp"

namespace vcp::load {
namespace {

using client::Verb;

/// A submission whose connection was closed can still arrive, so one round may not be enough.
constexpr int kMaxCleanupRounds = 10;

Result<> cancel_tasks(Target& target, const std::string& filter) {
  const std::string list =
      fmt::format("/tasks?{}&status=pending,running,verifying&limit={}", filter, kIdsPerRequest);
  std::string cursor;
  do {
    const std::string path =
        cursor.empty() ? list : list + "&cursor=" + client::percent_encode(cursor);
    VCP_TRY_ASSIGN(const json::Value page, target.call_patiently(Verb::get, path));
    const auto items = page.find("items");
    if (!items) return fail(Code::malformed, "the server's list of tasks has no items");
    cursor = page.string_at("next_cursor");
    std::string ids;
    for (const json::Item item : *items) {
      ids += (ids.empty() ? "" : ",") + client::percent_encode(item.value.string_at("task_id"));
    }
    if (!ids.empty()) VCP_TRY(target.call_patiently(Verb::post, "/tasks/cancel?ids=" + ids));
  } while (!cursor.empty());
  return {};
}

Result<> remove_tasks(Target& target, const std::string& run_id) {
  const std::string filter = fmt::format("tag={}%3D{}", kRunTag, run_id);
  for (int round = 0; round < kMaxCleanupRounds; ++round) {
    VCP_TRY(cancel_tasks(target, filter));
    VCP_TRY_ASSIGN(const json::Value counts,
                   target.call_patiently(Verb::post, "/tasks/delete?" + filter));
    if (count_in(counts, "deleted") + count_in(counts, "unfinished") + count_in(counts, "needed") ==
        0) {
      return {};
    }
  }
  return fail(Code::conflict, "some have not ended, or other tasks need their files");
}

Result<> remove_if_present(Target& target, const std::string& path) {
  const auto removed = target.call_patiently(Verb::del, path);
  if (!removed && removed.error().code == Code::not_found) return {};
  VCP_TRY(removed);
  return {};
}

/// Takes whatever it has removed out of `footprint`.
Result<> remove_all(Target& target, Footprint& footprint) {
  if (footprint.has_tasks) VCP_TRY(remove_tasks(target, footprint.run_id));
  footprint.has_tasks = false;
  note_leftovers(footprint.describe());
  if (!footprint.module_id.empty())
    VCP_TRY(remove_if_present(target, "/modules/" + footprint.module_id));
  footprint.module_id.clear();
  note_leftovers(footprint.describe());
  Prepared node("/nodes/" + footprint.node_name());
  for (std::uint64_t number = 0; number < footprint.nodes; ++number) {
    VCP_TRY(remove_if_present(target, std::string(node.at(number))));
  }
  return {};
}

}  // namespace

std::string Footprint::describe() const {
  std::string text;
  if (has_tasks) text += fmt::format("; the tasks have the tag {}={}", kRunTag, run_id);
  if (!module_id.empty()) text += "; the module is " + module_id;
  if (nodes > 0) text += "; the nodes' names contain " + run_id;
  return text;
}

Result<> clean_up(Target& target, Footprint footprint) {
  const Result<> removed = remove_all(target, footprint);
  if (removed) return {};
  return fail(removed.error().code,
              "cannot clean up: " + removed.error().message + footprint.describe());
}

}  // namespace vcp::load
