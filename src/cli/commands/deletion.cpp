// SPDX-License-Identifier: Apache-2.0

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <iostream>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/responses.hpp"
#include "command.hpp"
#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/plural.hpp"
#include "vcp/base/time.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

/// Deleting a million tasks takes several minutes.
constexpr std::chrono::hours kDeletionTimeout{1};

/// The arguments of an `rm` subcommand: either one id, or options that select many items.
struct Removal {
  std::string noun;  ///< "task", "set" or "blob"
  CLI::App* verb = nullptr;
  CLI::Option* one = nullptr;
  std::string id;
  std::string age;
  std::string owner;
  bool json = false;

  [[nodiscard]] bool has(const char* option) const { return verb->count(option) > 0; }
  [[nodiscard]] std::string path() const { return "/" + noun + "s"; }
};

std::shared_ptr<Removal> declare_removal(const Group& group, const Verb& declared,
                                         Result<Exit> (*run)(Session&, const Removal&),
                                         const std::string& age_help) {
  auto removal = std::make_shared<Removal>();
  removal->noun = lower_case(group.id.type);
  removal->verb = group.add(declared, removal, run);
  CLI::App& verb = *removal->verb;
  removal->one = verb.add_option("id", removal->id, group.id.help)->type_name(group.id.type);
  verb.add_option("--older-than", removal->age, age_help + ", such as 12h or 30d")
      ->type_name("AGE")
      ->check(duration_problem)
      ->excludes(removal->one);
  CLI::Option* const owner =
      verb.add_option("--owner", removal->owner, "for administrators: delete this owner's data");
  if (removal->noun != "blob") owner->excludes(removal->one);  // Only blob ids can be ambiguous.
  add_json(verb, removal->json)->excludes(removal->one);
  return removal;
}

/// Adds the values of an option to a query. Keeps empty values, so that the server rejects them
/// instead of deleting more than was intended.
void add_filter(std::string& query, const Removal& removal, const std::string& name) {
  const CLI::Option* const option = removal.verb->get_option_no_throw("--" + name);
  if (option == nullptr) return;
  for (const std::string& value : option->results()) {
    query += "&" + name + "=" + client::percent_encode(value);
  }
}

void add_age(std::string& query, const Removal& removal, const std::string& name) {
  const auto age = parse_duration(removal.age);
  if (!age) return;
  const Time before = std::max(SystemClock().now() - *age, Time());
  query += "&" + name + "=" + client::percent_encode(to_rfc3339(before));
}

/// Summarises the response to a bulk deletion.
Result<std::string> summarize_deletion(const std::string& response, const std::string& noun) {
  VCP_TRY_ASSIGN(const auto counts, parse_response<DeletionCounts>(response));
  std::string text = "Deleted " + counted(counts.deleted, noun);
  if (counts.bytes) text += " with " + counted(*counts.bytes, "byte");
  text += ".\n";
  const std::array<std::pair<std::uint64_t, std::string_view>, 3> reasons{{
      {counts.unfinished, "not ended yet"},
      {counts.in_sets, "part of a set, which `vcp sets rm` deletes"},
      {counts.needed, "needed by unfinished tasks"},
  }};
  for (const auto& [kept, reason] : reasons) {
    if (kept > 0) text.append("Kept " + counted(kept, noun) + ": ").append(reason).append(".\n");
  }
  return text;
}

Result<Exit> remove_many(Session& session, const Removal& removal, std::string query) {
  add_filter(query, removal, "owner");
  const auto response = session.post(removal.path() + "/delete?" + query, {}, {}, kDeletionTimeout);
  if (!response || removal.json) return print_object(response, true);
  VCP_TRY_ASSIGN(const auto summary, summarize_deletion(*response, removal.noun));
  return print(summary);
}

Result<Exit> remove_one(Session& session, const Removal& removal, const std::string& query = {}) {
  std::string target = removal.path() + "/" + client::percent_encode(removal.id) + query;
  return to_exit(session.remove(std::move(target), kDeletionTimeout));
}

/// Deletes one blob. Always names the owner, because an administrator could otherwise delete
/// another owner's blob with the same id.
Result<Exit> remove_blob(Session& session, const Removal& removal) {
  std::string owner = removal.owner;
  if (!removal.has("--owner")) {
    VCP_TRY_ASSIGN(owner, string_member(session.get("/whoami"), "owner"));
  }
  return remove_one(session, removal, "?owner=" + client::percent_encode(owner));
}

/// Returns how many blobs `vcp blobs rm --WHICH` would delete. Prints a hint with their size if
/// there are more than `known`.
std::uint64_t print_blob_hint(Session& session, const Removal& removal, const std::string& which,
                              std::string_view subject, std::uint64_t known) {
  std::string target = "/blobs/delete?dry_run=true&which=" + which;
  add_filter(target, removal, "owner");
  const auto response = session.post(target, {}, {});
  if (!response) return 0;  // The deletion itself has succeeded.
  const auto counts = parse_response<DeletionCounts>(*response);
  const std::uint64_t blobs = counts ? counts->deleted : 0;
  if (blobs <= known) return blobs;
  std::cerr << "vcp: " << subject << " take " << counted(counts->bytes.value_or(0), "byte")
            << " in " << counted(blobs, "blob") << "; to free that space, run `vcp blobs rm --"
            << which << (removal.owner.empty() ? "" : " --owner " + removal.owner) << "`\n";
  return blobs;
}

/// Prints hints about blobs that could be deleted too. Deleting a task keeps its blobs, because the
/// owner may want them for other tasks. Blobs from before an upgrade or from a rejected submission
/// are unused but not orphaned.
void print_orphan_hints(Session& session, const Removal& removal) {
  const std::uint64_t orphaned =
      print_blob_hint(session, removal, "orphaned", "files of deleted tasks still", 0);
  print_blob_hint(session, removal, "unused", "all unused uploads", orphaned);
}

/// Rejects options of `list`, such as `--limit`, which the parent command also accepts. Ignoring
/// them would delete more than was intended.
std::optional<Exit> refuse_list_options(const Removal& removal) {
  for (const CLI::Option* option : removal.verb->get_parent()->get_options()) {
    if (option->count() == 0) continue;
    return usage_error(option->get_name() + " is parsed as an option of list here, not of rm");
  }
  return std::nullopt;
}

Result<Exit> remove_work(Session& session, const Removal& removal) {
  if (const auto refused = refuse_list_options(removal)) return *refused;
  std::string filters;
  for (const char* name : {"status", "name", "tag"}) add_filter(filters, removal, name);
  add_age(filters, removal, "ended_before");
  const bool one = removal.has("id");
  if (!one && filters.empty() && !removal.has("--all")) {
    return usage_error("name a " + removal.noun + ", give a filter such as --older-than, or --all");
  }
  Result<Exit> exit =
      one ? remove_one(session, removal) : remove_many(session, removal, "all=true" + filters);
  if (exit) print_orphan_hints(session, removal);
  return exit;
}

Result<Exit> remove_blobs(Session& session, const Removal& removal) {
  if (const auto refused = refuse_list_options(removal)) return *refused;
  if (removal.has("id")) return remove_blob(session, removal);
  if (!removal.has("--orphaned") && !removal.has("--unused")) {
    return usage_error("name a blob, or give --orphaned or --unused");
  }
  std::string query = removal.has("--unused") ? "which=unused" : "which=orphaned";
  add_age(query, removal, "used_before");
  return remove_many(session, removal, std::move(query));
}

/// Declares a flag that selects what to delete. It takes no value, so `--all=false` is an error.
CLI::Option* add_selector(const Removal& removal, const std::string& name,
                          const std::string& help) {
  return removal.verb->add_flag(name, help)->disable_flag_override()->excludes(removal.one);
}

std::shared_ptr<Removal> add_work_rm(const Group& group, const std::string& help) {
  auto removal = declare_removal(group, {"rm", help, kPlain, "--older-than 30d"}, remove_work,
                                 "delete those that ended at least this long ago");
  add_selector(*removal, "--all", "delete all that have ended");
  removal->verb->add_option("--name", "delete those with this name")
      ->type_name("TEXT")
      ->excludes(removal->one);
  return removal;
}

}  // namespace

void add_tasks_rm(const Group& tasks) {
  const auto removal = add_work_rm(tasks, "Delete ended tasks with their results and receipts");
  removal->verb->add_option("--status", "delete tasks that ended in this state")
      ->type_name("TEXT")
      ->check(CLI::IsMember({"completed", "failed", "cancelled"}))
      ->excludes(removal->one);
  removal->verb->add_option("--tag", "delete tasks with this tag, as K=V; can be repeated")
      ->option_text("K=V")
      ->type_name("TEXT")
      ->take_all()
      ->excludes(removal->one);
}

void add_sets_rm(const Group& sets) {
  add_work_rm(sets, "Delete ended sets with all of their tasks");
}

void add_blobs_rm(const Group& blobs) {
  const auto removal =
      declare_removal(blobs, {"rm", "Delete blobs", kPlain, "--orphaned"}, remove_blobs,
                      "delete only blobs last uploaded or used at least this long ago");
  CLI::Option* const orphaned =
      add_selector(*removal, "--orphaned", "delete blobs whose tasks have all been deleted");
  add_selector(*removal, "--unused",
               "delete orphaned blobs, and blobs that no task has used since their upload, even "
               "those of a submission that is under way")
      ->excludes(orphaned);
}

}  // namespace vcp::cli
