// SPDX-License-Identifier: Apache-2.0
#include "job_watch.hpp"

#include "api/release.hpp"
#include "base/output/warning.hpp"
#include "batch.hpp"
#include "items.hpp"
#include "tasks/doubt.hpp"
#include "vcp/base/text/plural.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

/// Returns the counts of doubt of a set, or else `noted`. A running set has them only in its
/// summary, which reads every row and so is left alone while no task at all is suspect.
SetInfo counts_of_doubt(Session& session, const std::string& id, const SetInfo& set,
                        const SetInfo& noted) {
  if (set.status != "running") return set;
  const auto suspects = session.list("/tasks?suspect=true", 1);
  if (!suspects || suspects->empty()) return noted;
  return fetch<SetInfo>(session, "/sets/" + client::percent_encode(id) + "/summary")
      .value_or(noted);
}

}  // namespace

Result<SetInfo> JobWatch::watch(const std::string& set) {
  if (const auto known = sets_.find(set); known != sets_.end()) return known->second.before;
  Result<SetInfo> info = fetch_set_info(session_, set);
  if (info) watch(set, *info);
  return info;
}

void JobWatch::note(const std::string& set, const TaskInfo& row) {
  if (row.unsafe_development_key) warn_of_development_key();
  if (row.set_index == 0 && batch_of(row)) has_batches_ = true;
  if (!is_doubtful(row) || !doubtful_rows_.insert(row.task_id).second) return;
  if (!row.repaired_as.empty()) replacement_ = row.repaired_as;
  SetInfo& noted = sets_[set].noted;
  if (row.suspect) {
    ++noted.suspect;
  } else if (row.suspect_inputs) {
    ++noted.suspect_inputs;
  }
  for (const StageId& source : row.suspect_sources) noted.suspect_sources.push_back(source);
}

Result<> JobWatch::finish(bool is_strict) {
  const std::string text = find_doubt();
  if (text.empty()) return {};
  if (is_strict) {
    return fail(Code::conflict, plain_text("--repair: doubt arose while the results were read, so "
                                           "do not use them: " +
                                           text));
  }
  print_warning(text);
  return {};
}

/// Returns the text of the warning, or "" if none is needed.
std::string JobWatch::find_doubt() {
  const bool is_old =
      !doubtful_rows_.empty() && is_older_than(session_, kReleaseWithRepairs).value_or(false);
  Doubt doubt;
  std::string notes;
  for (const auto& [id, set] : sets_) {
    const Result<SetInfo> now = fetch_set_info(session_, id);
    doubt.add_set(id, now && !is_old ? counts_of_doubt(session_, id, *now, set.noted) : set.noted);
    if (!now) {
      notes += "; set " + id + " could not be checked for suspect results: " + now.error().message;
    } else if (now->repairing > 0) {
      notes += "; set " + id + " is being repaired, so collect it again when that has ended";
    } else if (now->results_changed > set.before.results_changed) {
      notes += "; a repair changed " +
               counted(now->results_changed - set.before.results_changed, "result") + " of set " +
               id + " meanwhile, so collect it again";
    }
  }
  if (!replacement_.empty()) {
    notes += "; a repair has replaced the run, and `vcp tasks wait " + replacement_ +
             "` gives the new result";
  }
  if (doubt.empty()) return notes.erase(0, 2);
  std::string text = doubt.counts_text();
  if (has_batches_) text += " (each result is a batch of items)";
  if (is_old) {
    text +=
        "; `vcp tasks retry --suspect` runs them again, but this coordinator is too old to put "
        "the new results into the set";
  } else if (replacement_.empty()) {
    text += "; " + doubt.remedy();
  }
  return text + notes;
}

}  // namespace vcp::cli
