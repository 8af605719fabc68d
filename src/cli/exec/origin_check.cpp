// SPDX-License-Identifier: Apache-2.0
#include "origin_check.hpp"

#include <algorithm>

#include "receipts/files.hpp"
#include "tasks/task_files.hpp"
#include "vcp/base/time.hpp"
#include "vcp/base/try.hpp"
#include "write_check.hpp"

namespace vcp::cli::exec {
namespace {

/// Where ambient_vcp/packages/bundle.py puts the files of --package.
constexpr std::string_view kPackageFolder = ".packages";

/// Returns whether the program could tell if the file were absent.
bool was_noticed(const std::string& path, const Journal& journal) {
  return std::ranges::any_of(journal.accesses, [&](const Access& access) {
    const std::string used = path_in("/", access.path);
    return (used == path && access.kind != Access::Kind::overwrote) ||
           (used == parent_of(path) && access.kind == Access::Kind::listed) ||
           (is_below(path, used) && access.kind == Access::Kind::used_tree);
  });
}

/// Returns whether one of the task's files came from somewhere else than the user's folders.
bool is_from_elsewhere(const std::string& path, const Call& call, const std::string& folder) {
  const auto is_borrowed = [&](const std::string& text) {
    const std::string place = path_in(folder, split_files_from(text).value().path);
    return path == place || is_below(path, place);
  };
  return is_below(path, "/.vcp") || is_below(path, path_in(folder, kPackageFolder)) ||
         std::ranges::any_of(call.task.files_from, is_borrowed);
}

/// Fails if a file that the task was given and may have used is gone. No stamp can show that.
Result<> check_no_input_is_gone(Session& session, const Call& call, const std::string& task_id,
                                const Snapshot& snapshot, const TaskResult& result) {
  VCP_TRY_ASSIGN(const auto given, list_task_files(session, task_id, /*given=*/true));
  const std::string& folder = snapshot.rules.folder();
  const auto has_file = [&](const std::string& path) {
    const Snapshot::Entry* const entry = snapshot.find(path);
    return (entry != nullptr ? entry->stamp : FileStamp::of(path).value_or(FileStamp())).is_file();
  };
  for (const ListedFile& file : given) {
    // A module without a journal gets some files by their absolute paths, and the others relative.
    const std::string absolute = '/' + file.path;
    const std::string path = result.has_journal ? absolute : path_in(folder, file.path);
    if (has_file(path) || has_file(absolute) || is_from_elsewhere(path, call, folder)) continue;
    if (result.has_journal && !was_noticed(path, result.journal)) continue;
    const std::string name = result.has_journal ? snapshot.rules.shown(path) : file.path;
    return fail(Code::conflict, name + " has been deleted since it was submitted");
  }
  return {};
}

}  // namespace

Result<> check_origin(Session& session, const Call& call, const std::string& module_id,
                      const std::string& task_id, const Snapshot& snapshot,
                      const TaskResult& result) {
  const std::string route = "/tasks/" + client::percent_encode(task_id);
  VCP_TRY_ASSIGN(auto origin, fetch<TaskOrigin>(session, route));
  // The loader of packages comes before the user's arguments.
  if (!call.packages.empty() && !origin.argv.empty()) origin.argv.erase(origin.argv.begin());
  if (origin.module_id != module_id || origin.argv != call.task.argv)
    return fail(Code::conflict, "it ran another module, or had other arguments");
  // A fingerprint is exact, whereas this relies on the clocks of two machines.
  if (call.accept.contains('@')) return {};
  const Time submitted = parse_rfc3339(origin.created_at).value_or(Time());
  for (const auto& [path, stamp] : stamps_that_matter(snapshot, result)) {
    if (std::chrono::floor<Duration>(stamp.changed) > submitted)
      return fail(Code::conflict,
                  snapshot.rules.shown(path) + " has changed since it was submitted");
  }
  return check_no_input_is_gone(session, call, task_id, snapshot, result);
}

}  // namespace vcp::cli::exec
