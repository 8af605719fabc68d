// SPDX-License-Identifier: Apache-2.0
#include "round_receipts.hpp"

#include <map>
#include <memory>
#include <utility>

#include "engine/transaction.hpp"
#include "records/training/kept_round.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::server {

namespace {

std::string kept_round_key(const FlKeptRound& kept) {
  std::string key = fl_kept_prefix(kept.job);
  append_u64(key, kept.round);
  return key;
}

FlKeptRound collect_round_inputs(const FlJobEntry& entry, const FlAggregation& aggregation) {
  const FlJob& job = *entry.job;
  FlKeptRound inputs{.job = job.id, .round = job.round};
  std::map<Digest, StoredFile> files;
  const auto use = [&files](const StoredFile& file) {
    files.emplace(file.digest, file);
    return file.digest;
  };
  use(job.models.back().file);
  if (job.optimizer) use(*job.optimizer);
  for (const FlJobEntry::UpdateKey& key : aggregation.updates) {
    const FlUpdate& update = entry.updates.at(key);
    inputs.opening.updates.push_back({.salt = update_salt(*job.receipts, job.round, update.client),
                                      .client = update.client,
                                      .round = update.round,
                                      .model = use(job.model(update.round)->file),
                                      .file = use(update.file),
                                      .num_samples = update.num_samples,
                                      .kind = update.kind});
  }
  for (const auto& [digest, file] : files) inputs.files.push_back(file);
  return inputs;
}

std::string render_privacy_spent(const FlJobEntry& entry) {
  if (!entry.plan) return {};
  const FlJob& job = *entry.job;
  return protocol::to_json(
      rounds::PrivacySpent{.mechanism = job.terms.privacy->mechanism,
                           .clip = job.clip,
                           .noise_multiplier = entry.plan->noise_multiplier(),
                           .epsilon_spent = entry.plan->epsilon_after(job.round),
                           .delta = job.terms.privacy->delta});
}

void keep_round_inputs(Transaction& transaction, FlJobEntry& entry, FlKeptRound inputs) {
  for (const StoredFile& file : inputs.files) {
    transaction.refer(entry.job->owner, file.digest, file.size);
  }
  transaction.batch.put(store::Table::meta, kept_round_key(inputs), encode(inputs));
  entry.kept.emplace(entry.job->round, std::make_shared<const FlKeptRound>(std::move(inputs)));
}

}  // namespace

std::string update_salt(const FlReceiptChain& chain, std::uint64_t round, std::string_view client) {
  // Half of the hash is withheld, so that one salt cannot be extended to another.
  constexpr std::size_t kSaltDigits = 32;
  std::string input(chain.secret.view());
  append_u64(input, round);
  input += client;
  return sha256(input).hex().substr(0, kSaltDigits);
}

Digest issue_round_receipt(Transaction& transaction, FlJobEntry& entry,
                           const FlAggregation& aggregation, const FlAggregated& aggregated) {
  const FlJob& job = *entry.job;
  FlKeptRound inputs = collect_round_inputs(entry, aggregation);
  const std::optional<fl::Unmasking>& unmasking = aggregation.round.unmasking;
  rounds::Rule rule{.strategy = aggregation.round.strategy,
                    .tensors = aggregation.round.tensors,
                    .variance_floor = aggregation.round.variance_floor};
  if (unmasking) {
    rule.unit = unmasking->unit;
    rule.bits = unmasking->bits;
  }
  rounds::Receipt receipt{
      .job = job.id,
      .round = job.round,
      .closed_at = transaction.now,
      .salt = update_salt(*job.receipts, job.round, ""),  // No client has an empty name.
      .previous = job.receipts->newest,
      .before = {.model = job.models.back().file.digest},
      .after = {.model = aggregated.model.pin.digest()},
      .updates = rounds::commit_to(inputs.opening.updates),
      .rule = protocol::to_json(rule),
      .privacy = render_privacy_spent(entry)};
  if (const auto& asked = job.terms.record_privacy) {
    receipt.record_privacy = protocol::to_json(
        rounds::RecordPrivacyClaim{.asked = *asked, .epsilon_claimed = job.record_epsilon});
  }
  if (job.optimizer) receipt.before.optimizer = job.optimizer->digest;
  if (aggregated.optimizer) receipt.after.optimizer = aggregated.optimizer->pin.digest();
  if (unmasking) {
    inputs.opening.unmasking = protocol::to_json(*unmasking);
    receipt.charter = sha256(job.secure->charter);
    receipt.attempt = job.secure->attempt;
    receipt.unmasking = sha256(inputs.opening.unmasking);
  }
  if (job.terms.keep_updates) keep_round_inputs(transaction, entry, std::move(inputs));
  return transaction.services.receipts.issue(transaction.batch, fl_round_key(job.id, job.round),
                                             rounds::render(receipt));
}

void erase_round_receipts(Transaction& transaction, const FlJobEntry& entry) {
  const FlJob& job = *entry.job;
  for (std::uint64_t round = 1; round <= job.rounds_done(); ++round) {
    ReceiptLog::forget(transaction.batch, fl_round_key(job.id, round));
  }
  for (const auto& [round, kept] : entry.kept) {
    for (const StoredFile& file : kept->files) transaction.release(job.owner, file.digest);
    transaction.batch.erase(store::Table::meta, kept_round_key(*kept));
  }
}

}  // namespace vcp::server
