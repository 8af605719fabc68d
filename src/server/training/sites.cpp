// SPDX-License-Identifier: Apache-2.0
// The part of FlJobEditor that follows a job's clients and what they report.
#include "editor.hpp"
#include "engine/transaction.hpp"

namespace vcp::server {

using store::Table;

void FlJobEditor::announce_client(const std::string& client, Duration term) {
  const Time deadline = entry_.deadline();
  entry_.roster.announce(client, term, transaction_.now);
  advance();
  if (entry_.deadline() < deadline) rounds_.watch_deadlines();
}

void FlJobEditor::note_claim(double record_epsilon) {
  if (record_epsilon <= job_.record_epsilon) return;
  job_.record_epsilon = record_epsilon;
  save();
}

void FlJobEditor::draw_cohort() {
  if (job_.terms.sampling != FlSampling::random || !entry_.check_accepts(job_.round)) return;
  // A cohort that has missed one timeout may never deliver, so ask everyone rather than pause.
  const std::uint64_t places = job_.extended ? kMaxFlSites : job_.terms.target() - entry_.accepted;
  entry_.roster.draw(places, transaction_.services.random);
}

void FlJobEditor::add_evaluation(std::uint64_t round, const FlEvaluation& evaluation) {
  transaction_.batch.put(Table::meta, fl_evaluation_key(job_.id, round, evaluation.client),
                         encode(evaluation));
  entry_.roster.note_evaluated(evaluation.client, round);
  save_sites();
  if (!job_.terms.keep_best) return;
  const auto value = evaluation.metrics.find(job_.terms.keep_best->metric);
  if (value == evaluation.metrics.end()) return;
  add_score(round, sha256(evaluation.client), 1, evaluation.num_samples, value->second);
  if (job_.state != FlState::completed && job_.has_plateaued()) return complete_on_plateau();
  save();
}

void FlJobEditor::save_sites() {
  for (const std::string& client : entry_.roster.take_changed()) {
    transaction_.batch.put(Table::meta, fl_site_key(job_.id, client),
                           encode(entry_.roster.sites().at(client)));
    entry_.commit = transaction_.commit;
  }
}

void FlJobEditor::erase_sites() {
  for (const auto& [client, site] : entry_.roster.sites()) {
    transaction_.batch.erase(Table::meta, fl_site_key(job_.id, client));
    for (const auto& [first, last] : site.evaluated) {
      for (std::uint64_t round = first; round <= last; ++round) {
        transaction_.batch.erase(Table::meta, fl_evaluation_key(job_.id, round, client));
      }
    }
  }
}

}  // namespace vcp::server
