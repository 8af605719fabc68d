// SPDX-License-Identifier: Apache-2.0
// The part of FlJobEditor that takes a secure round through its steps.
#include <algorithm>
#include <utility>

#include "charter.hpp"
#include "clipping.hpp"
#include "engine/transaction.hpp"
#include "training/editor.hpp"
#include "vcp/base/logging.hpp"

namespace vcp::server {

namespace {

void copy_means(const fl::SecureTotals::Means& means, FlMetrics& values, FlCounts& counts) {
  for (const auto& [name, mean] : means) {
    values.emplace(name, mean.value);
    if (mean.clients) counts.emplace(name, *mean.clients);
  }
}

/// Identifies the clients behind a mean. The sum does not tell which of them have left a metric
/// out, so the number of their samples has to stand in for their names.
Digest secure_coverage(const SecureTranscript::Messages& uploads,
                       const fl::SecureTotals::Mean& mean) {
  Sha256 hash;
  for (const auto& [client, message] : uploads) hash.update(client + '\n');
  if (mean.clients != uploads.size()) {
    hash.update(std::to_string(mean.clients.value_or(0)) + ' ' + std::to_string(mean.samples));
  }
  return hash.finish();
}

}  // namespace

void FlJobEditor::start_secure(const StoredFile& model, const std::vector<std::string>& warnings,
                               std::uint64_t upload_bytes) {
  job_.secure = SecureProgress{.charter = write_charter(job_, model.digest, entry_.plan.get()),
                               .upload_bytes = upload_bytes};
  start(model, warnings);
}

void FlJobEditor::add_message(const SecureMessage& message, const std::optional<StoredFile>& file) {
  transaction_.batch.put(store::Table::meta, secure_message_key(job_.id, message), encode(message));
  entry_.transcript.add(message);
  entry_.commit = transaction_.commit;
  if (file) {
    add_update(
        {.client = message.client, .round = job_.round, .file = *file, .kind = fl::Kind::delta});
  } else {
    advance();
  }
  rounds_.watch_deadlines();
}

void FlJobEditor::advance_step() {
  const SecureStep step = job_.secure->step;
  const bool has_enough = entry_.transcript.of(step).size() >= job_.terms.least();
  const bool is_late = job_.closes_at <= transaction_.now;
  if (entry_.transcript.awaited(job_).empty() || (is_late && has_enough)) return finish_step();
  if (is_late) return time_out_step();

  // These steps take no work, so a client that misses them for long is probably gone.
  const auto is_awaited = [this](const std::string& client) {
    return entry_.transcript.awaits(job_, client);
  };
  if (step == SecureStep::keys && std::ranges::any_of(job_.secure->busy, is_awaited)) return;
  const Duration grace = std::chrono::seconds(job_.terms.secure->grace_sec);
  const Time soon = std::max(transaction_.now + grace, entry_.patient_until);
  if (step < SecureStep::upload && (has_enough || job_.secure->evaluating) &&
      soon < job_.closes_at) {
    job_.closes_at = soon;
    save();
  }
}

void FlJobEditor::finish_step() {
  SecureStep& step = job_.secure->step;
  if (step != SecureStep::reveal) {
    step = static_cast<SecureStep>(std::to_underlying(step) + 1);
    restart_timeout();
    save();
  } else if (job_.secure->evaluating) {
    const SecureTranscript& transcript = entry_.transcript;
    finish_evaluating(
        fl::unmask_totals(transcript.masked_totals(), transcript.unmasking(job_, nullptr)));
  } else {
    start_closing();
  }
}

/// Gives a round that lacks clients a second chance, and then pauses the job.
void FlJobEditor::time_out_step() {
  const SecureStep step = job_.secure->step;
  std::string reason = "only " + std::to_string(entry_.transcript.of(step).size()) +
                       " clients took the step " +
                       json::quote(kSecureSteps[std::to_underlying(step)]) + " in time";
  if (job_.state == FlState::completed) return finish_evaluating(fail(Code::conflict, reason));
  // Once shares have been requested, some may be on their way, and their senders would refuse to
  // repeat the round. The first step needs no repetition, because anybody can still join it.
  if (step == SecureStep::reveal) {
    reason += "; the round cannot be repeated, so it needs the others to return";
  } else if (step != SecureStep::keys) {
    discard_uploads();
    begin_attempt();
  }
  reason = "in round " + std::to_string(job_.round) + ", " + reason;
  spdlog::info("FL job {}: {}", job_.id.to_string(), reason);
  if (std::exchange(job_.extended, true)) return pause(std::move(reason));
  restart_timeout();
  announce(job_.round, "extended");
  save();
}

void FlJobEditor::discard_uploads() {
  for (const auto& [key, update] : std::exchange(entry_.updates, {})) {
    transaction_.release(job_.owner, update.file.digest);
    transaction_.batch.erase(store::Table::fl_updates, fl_update_key(job_.id, update));
  }
  entry_.accepted = 0;
}

void FlJobEditor::begin_attempt() {
  erase_transcript();
  ++job_.secure->attempt;
  job_.secure->step = SecureStep::keys;
}

/// Adds the sums to the record of the round that is closing, and prepares the next attempt.
void FlJobEditor::close_attempt(const fl::SecureTotals& totals, FlRound& round) {
  if (!job_.terms.privacy) {
    copy_means(totals.metrics, round.metrics, round.metric_clients);
    round.secure =
        SecureSums{.num_samples = totals.samples, .clipped_values = totals.clipped_values};
    save_evaluation(totals);
    job_.secure->has_evaluators = totals.evaluators > 0;
  }
  if (round.clipped_values() > 0) {
    spdlog::warn("FL job {}: in round {}, clients clipped {} values to the secure range",
                 job_.id.to_string(), job_.round, round.clipped_values());
    if (std::ranges::none_of(job_.warnings, is_clipping_warning)) {
      job_.warnings.push_back(clipping_warning(job_.round));
    }
  }
  begin_attempt();
}

/// Collects the evaluation of a completed job's last model, which no further round will carry.
void FlJobEditor::begin_evaluating() {
  SecureProgress& progress = *job_.secure;
  if (!progress.has_evaluators) return;
  restart_timeout();
  rounds_.watch_deadlines();
  // Once shares have been requested, the open sum must be the only one, and it has the evaluation.
  progress.draining = progress.step == SecureStep::reveal;
  if (progress.draining) return;
  progress.evaluating = true;
  if (!job_.evaluates_early()) return;
  if (progress.step == SecureStep::upload) progress.busy = entry_.transcript.awaited(job_);
  discard_uploads();
  begin_attempt();
}

void FlJobEditor::finish_evaluating(const Result<fl::SecureTotals>& totals) {
  if (totals) {
    save_evaluation(*totals);
  } else {
    job_.reason += job_.reason.empty() ? "" : "; ";
    job_.reason += "the last model was not evaluated: " + totals.error().message;
  }
  discard_uploads();
  erase_transcript();
  job_.secure->evaluating = job_.secure->draining = false;
  save();
}

/// Prepares the round in which the job was stopped for its continuation.
void FlJobEditor::continue_secure() {
  job_.secure->evaluating = job_.secure->draining = false;
  job_.secure->busy.clear();
  if (job_.secure->step == SecureStep::reveal) return;
  // The clients have left, and deleted their masked files.
  discard_uploads();
  begin_attempt();
}

/// Stores the joint evaluation of the previous round's result, under an empty name.
void FlJobEditor::save_evaluation(const fl::SecureTotals& totals) {
  if (totals.evaluation.empty() || job_.rounds_done() == 0) return;
  FlEvaluation joint{.client = {}, .count = 0};
  copy_means(totals.evaluation, joint.metrics, joint.metric_clients);
  for (const auto& [name, mean] : totals.evaluation) {
    // A client that has no test samples is still one of the evaluators.
    const std::uint64_t clients = mean.clients.value_or(totals.evaluators);
    joint.count = std::max(joint.count, clients);
    if (!job_.terms.keep_best || name != job_.terms.keep_best->metric) continue;
    add_score(job_.rounds_done(), secure_coverage(entry_.transcript.of(SecureStep::upload), mean),
              clients, mean.samples, mean.value);
  }
  transaction_.batch.put(store::Table::meta, fl_evaluation_key(job_.id, job_.rounds_done(), ""),
                         encode(joint));
}

void FlJobEditor::erase_transcript() {
  for (const SecureTranscript::Messages& messages : entry_.transcript.steps()) {
    for (const auto& [client, message] : messages) {
      transaction_.batch.erase(store::Table::meta, secure_message_key(job_.id, message));
    }
  }
  entry_.transcript = {};
}

void FlJobEditor::erase_secure_records() {
  erase_transcript();
  for (std::uint64_t round = 1; round <= job_.rounds_done(); ++round) {
    transaction_.batch.erase(store::Table::meta, fl_evaluation_key(job_.id, round, ""));
  }
}

}  // namespace vcp::server
