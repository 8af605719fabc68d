// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include "editor.hpp"
#include "engine/transaction.hpp"
#include "nodes.hpp"
#include "tokens/commands.hpp"
#include "vcp/base/cause.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// Returns a private job's plan for `rounds` rounds. The noise stays the same, because the
/// accountant assumes equal rounds, and so does the budget, on which the clients have relied.
Result<fl::PrivacyPlan> extend_plan(const FlJobEntry& entry, std::uint64_t rounds) {
  const FlJob& job = *entry.job;
  fl::Privacy privacy = *job.terms.privacy;
  privacy.noise_multiplier = entry.plan->noise_multiplier();
  VCP_TRY_ASSIGN(auto plan, fl::PrivacyPlan::make(privacy, job.terms.strategy, rounds,
                                                  job.terms.noise_source()));
  const bool only_continues = rounds == job.terms.rounds && job.round <= plan.affordable_rounds();
  if (only_continues || plan.affordable_rounds() == rounds) return plan;
  return fail(Code::conflict, "the job's privacy budget covers only " +
                                  std::to_string(plan.affordable_rounds()) + " rounds");
}

/// Accepts the repetition of an evaluation that has entered a score, which cannot be taken back.
Result<> check_repeats(const store::Backend& store, const PutFlEvaluation& put) {
  const std::string key = fl_evaluation_key(put.id, put.round, put.evaluation.client);
  VCP_TRY_ASSIGN(const auto stored, store.get(store::Table::meta, key));
  if (stored == encode(put.evaluation)) return {};
  return fail(Code::conflict,
              "this client has already evaluated the round, and a job with keep_best counts only "
              "its first report");
}

/// Refuses to repeat a secure round whose sum was opened for the evaluation after a stop.
Result<> check_may_continue(const FlJobEntry& entry) {
  const FlJob& job = *entry.job;
  if (!job.secure || job.round > job.terms.rounds || job.secure->step != SecureStep::reveal ||
      entry.accepted > 0) {
    return {};
  }
  return fail(Code::conflict,
              "the clients have released their shares of round " + std::to_string(job.round) +
                  " to evaluate the last model, and a second sum could reveal one of them; create "
                  "another job from that model");
}

}  // namespace

Result<FlJobView> CreateFlJob::run(Transaction& transaction) {
  const std::uint64_t there = transaction.views.fl_jobs.count(owner);
  const std::uint64_t most = transaction.views.policy(owner).max_fl_jobs;
  if (there >= most) {
    return fail(Code::no_space, "owner " + owner + " has " + std::to_string(there) +
                                    " federated learning jobs; the limit is " +
                                    std::to_string(most));
  }
  FlJob job{.id = {},
            .owner = std::move(owner),
            .terms = std::move(terms),
            .created_at = transaction.now,
            .updated_at = transaction.now,
            .clip = plan ? plan->first_clip() : 0,
            .models = {}};
  return FlJobEditor::create(transaction, std::move(job), std::move(plan));
}

bool CreateFlJob::still_exists(Transaction& transaction, const std::string& /*owner*/,
                               const OriginalResponse& original) {
  const auto id = FlJobId::parse(original.response.subject);
  return id && transaction.views.fl_jobs.find(*id);
}

Result<FlJobView> SetFlModel::run(Transaction& transaction) const {
  VCP_TRY_ASSIGN(FlJobEditor editor, FlJobEditor::open(transaction, id));
  if (editor.entry().job->state != FlState::waiting) {
    return fail(Code::conflict, "the job already has its first model");
  }
  if (const FlTerms& terms = editor.entry().job->terms; terms.secure) {
    const std::uint64_t bytes =
        fl::masked_bytes(parameters, terms.secure->metrics->size(), terms.secure->width());
    if (bytes > terms.max_update_bytes) {
      return fail(Code::too_large, "a masked update of this model has " + std::to_string(bytes) +
                                       " bytes, which exceeds the job's max_update_bytes");
    }
    editor.start_secure(model, warnings, bytes);
  } else {
    editor.start(model, warnings);
  }
  return editor.entry().view();
}

Result<Stored<FlUpdate>> AcceptFlUpdate::run(Transaction& transaction) const {
  VCP_TRY_ASSIGN(FlJobEditor editor, FlJobEditor::open(transaction, id));
  const FlJobEntry& entry = editor.entry();
  const std::string round = "round " + std::to_string(update.round);
  if (const auto known = entry.updates.find({update.round, update.client});
      known != entry.updates.end()) {
    const FlUpdate& first = known->second;
    if (first.file == update.file && first.num_samples == update.num_samples &&
        first.kind == update.kind) {
      return Stored<FlUpdate>{.record = update, .is_new = false};
    }
    return fail(Code::conflict, Cause::different_update,
                "this client has already sent a different update for " + round);
  }
  VCP_TRY(entry.check_accepts(update.round, update.client));
  const auto node = node_of(update.client);
  if (node && !end_training(transaction, *entry.job, *node, update.round)) {
    return fail(Code::conflict, "this node has no active training lease for " + round);
  }
  editor.note_claim(record_epsilon);
  editor.add_update(update);
  return Stored<FlUpdate>{.record = update, .is_new = true};
}

bool AcceptFlUpdate::replay(Transaction& transaction, const OriginalResponse& original) const {
  return transaction.views.fl_jobs.find(id) && original.response.subject == update.client;
}

Result<FlInstructions> AnnounceFlClient::run(Transaction& transaction) const {
  VCP_TRY_ASSIGN(FlJobEditor editor, FlJobEditor::open(transaction, id));
  VCP_TRY(editor.entry().roster.check_room(client));
  editor.announce_client(client, term);
  return editor.entry().instruct(client);
}

Result<> PutFlEvaluation::run(Transaction& transaction) const {
  VCP_TRY_ASSIGN(FlJobEditor editor, FlJobEditor::open(transaction, id));
  const FlJobEntry& entry = editor.entry();
  if (!entry.job->terms.takes_metrics()) {
    return fail(Code::conflict, "a private or secure job takes no metrics of single clients");
  }
  if (round > entry.job->rounds_done()) {
    return fail(Code::conflict, "round " + std::to_string(round) + " has not produced a model yet");
  }
  VCP_TRY(entry.roster.check_room(evaluation.client));
  const auto site = entry.roster.sites().find(evaluation.client);
  if (entry.job->terms.keep_best && site != entry.roster.sites().end() &&
      site->second.has_evaluated(round)) {
    return check_repeats(transaction.views.store, *this);
  }
  editor.add_evaluation(round, evaluation);
  return {};
}

Result<FlJobView> PauseFlJob::run(Transaction& transaction) const {
  VCP_TRY_ASSIGN(FlJobEditor editor, FlJobEditor::open(transaction, id));
  VCP_TRY(editor.entry().check_under_way());
  if (editor.entry().job->state == FlState::running) editor.pause("paused on request");
  return editor.entry().view();
}

Result<FlJobView> ResumeFlJob::run(Transaction& transaction) const {
  VCP_TRY_ASSIGN(FlJobEditor editor, FlJobEditor::open(transaction, id));
  if (editor.entry().job->state == FlState::completed) {
    return fail(Code::conflict, "the job has already completed; extend it to train further");
  }
  VCP_TRY(editor.entry().check_under_way());
  if (editor.entry().job->state == FlState::paused) editor.resume();
  return editor.entry().view();
}

Result<FlJobView> StopFlJob::run(Transaction& transaction) const {
  VCP_TRY_ASSIGN(FlJobEditor editor, FlJobEditor::open(transaction, id));
  if (editor.entry().job->state != FlState::completed) {
    VCP_TRY(editor.entry().check_under_way());
    editor.complete("stopped on request");
    editor.advance();
  }
  return editor.entry().view();
}

Result<FlJobView> ExtendFlJob::run(Transaction& transaction) const {
  VCP_TRY_ASSIGN(FlJobEditor editor, FlJobEditor::open(transaction, id));
  const FlJob& job = *editor.entry().job;
  if (rounds < job.terms.rounds) {
    return fail_field(
        "/rounds", "is the new total, so it must be at least " + std::to_string(job.terms.rounds));
  }
  if (job.secure && rounds != job.terms.rounds) {
    return fail(Code::conflict,
                "the charter of a secure job fixes its rounds; create another job from its model");
  }
  if (job.terms.record_privacy && rounds != job.terms.rounds) {
    return fail(Code::conflict,
                "the job's clients divide record_privacy.epsilon among the rounds that it was "
                "created with; create another job from its model");
  }
  if (job.terms.trainer && !transaction.has_module(job.owner, job.terms.trainer->module)) {
    return fail(Code::conflict, "the job's training module was deleted; upload it again");
  }
  VCP_TRY(check_may_continue(editor.entry()));
  std::optional<fl::PrivacyPlan> plan;
  if (editor.entry().plan) {
    VCP_TRY_ASSIGN(plan, extend_plan(editor.entry(), rounds));
  }
  editor.extend(rounds, plan);
  return editor.entry().view();
}

Result<> DeleteFlJob::run(Transaction& transaction) const {
  VCP_TRY_ASSIGN(FlJobEditor editor, FlJobEditor::open(transaction, id));
  editor.erase();
  for (const auto& token : transaction.views.tokens.of_job(id)) erase_token(transaction, token->id);
  return {};
}

}  // namespace vcp::server
