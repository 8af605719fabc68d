// SPDX-License-Identifier: Apache-2.0
#include "doubt.hpp"

#include "api/release.hpp"
#include "base/output/warning.hpp"
#include "vcp/base/text/plural.hpp"

namespace vcp::cli {

namespace {

std::string remedy_for_task(Session& session, const TaskInfo& task) {
  if (!task.repaired_as.empty()) {
    return "a repair has replaced it, and `vcp tasks wait " + task.repaired_as +
           "` gives the new result";
  }
  Doubt doubt;
  for (const StageId& source : task.suspect_sources) doubt.add_repair({source, true});
  if (task.suspect_inputs) return doubt.remedy();
  if (!task.retry_id.empty()) return "task " + task.retry_id + " runs it again";
  if (is_older_than(session, kReleaseWithRepairs).value_or(false)) {
    return "`vcp tasks retry --suspect` runs it again";
  }
  const bool is_row = !task.set_id.empty();
  doubt.add_repair({.stage = {is_row ? task.set_id : task.task_id, is_row}, .dependents = true});
  return doubt.remedy();
}

}  // namespace

void Doubt::add_set(const std::string& set, const SetInfo& counts) {
  suspect += counts.suspect;
  suspect_inputs += counts.suspect_inputs;
  for (const StageId& source : counts.suspect_sources) add_repair({source, true});
  // The repair of a source also covers the suspect rows of the stages after it.
  if (counts.suspect > 0 && counts.suspect_sources.empty()) add_repair({.stage = {set, true}});
}

void Doubt::add_repair(const RepairRequest& repair) {
  for (RepairRequest& listed : repairs) {
    if (listed.stage.id != repair.stage.id) continue;
    listed.dependents |= repair.dependents;
    return;
  }
  repairs.push_back(repair);
}

std::string Doubt::counts_text() const {
  std::string text;
  if (suspect > 0) text = counted(suspect, "result is", "results are") + " suspect";
  if (suspect > 0 && suspect_inputs > 0) text += " and ";
  if (suspect_inputs > 0) {
    text += counted(suspect_inputs, "result has", "results have") + " suspect inputs";
  }
  return text + ", because a node was caught with a wrong answer";
}

std::string Doubt::remedy() const {
  if (repairs.empty()) return "no repair is possible, so submit the work again";
  std::string text;
  for (const RepairRequest& repair : repairs) {
    text += (text.empty() ? "to repair that, run `" : " and `") + repair.command() + '`';
  }
  return text;
}

void warn_if_doubtful(Session& session, const TaskInfo& task) {
  if (task.unsafe_development_key) warn_of_development_key();
  if (!is_doubtful(task)) return;
  std::string flaw = "is out of date";
  if (task.suspect) {
    flaw = "is suspect, because its node was caught with a wrong one";
  } else if (task.suspect_inputs) {
    flaw = "has suspect inputs, which rest on a node that was caught with a wrong answer";
  }
  print_warning("the result of task " + task.task_id + ' ' + flaw + "; " +
                remedy_for_task(session, task));
}

}  // namespace vcp::cli
