// SPDX-License-Identifier: Apache-2.0
#include "aggregation.hpp"

#include <unistd.h>

#include <cmath>
#include <filesystem>

#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// Removes an output that the content store has not taken. Each retry of a round writes new files,
/// so those of failed attempts could otherwise fill the disk.
struct RemoveOnExit {
  const std::filesystem::path& file;
  ~RemoveOnExit() { ::unlink(file.c_str()); }
};

}  // namespace

FlAggregation plan_aggregation(const FlJobEntry& entry, Contents& contents) {
  const FlJob& job = *entry.job;
  std::vector<Digest> files;
  const auto path = [&contents, &files](const StoredFile& file) {
    files.push_back(file.digest);
    return contents.files().path(file.digest);
  };
  FlAggregation aggregation{.job = job.id,
                            .round = {.strategy = job.terms.strategy,
                                      .model = path(job.models.back().file),
                                      .updates = {},
                                      .state = job.optimizer.transform(path),
                                      .privacy = {},
                                      .next_model = contents.new_path(),
                                      .next_state = contents.new_path(),
                                      .tensors = job.terms.tensors},
                            .updates = {},
                            .files = {}};
  if (job.secure) aggregation.round.unmasking = entry.transcript.unmasking(job, entry.plan.get());
  if (entry.plan && job.secure) {
    // This is the scale of the clients' noise in their mean.
    aggregation.round.variance_floor =
        entry.plan->noise_multiplier() * job.clip /
        std::sqrt(static_cast<double>(job.terms.secure->honest() * entry.accepted));
  } else if (entry.plan) {
    aggregation.round.privacy = entry.plan->round(job.clip, job.terms.target_clients);
  }
  for (const auto& [key, update] : entry.updates) {
    if (update.counted_in != 0) continue;
    aggregation.updates.push_back(key);
    aggregation.round.updates.push_back({.client_id = update.client,
                                         .file = path(update.file),
                                         .num_samples = update.num_samples,
                                         .kind = update.kind,
                                         .staleness = job.round - update.round,
                                         .base = path(job.model(update.round)->file)});
  }
  aggregation.files = std::move(files);
  return aggregation;
}

Result<FlAggregated> aggregate(const FlAggregation& aggregation, Contents& contents, Random& random,
                               std::size_t threads) {
  // Fetch the files. If one cannot be delivered now, closing is retried later.
  std::vector<store::ContentStore::Kept> kept;
  for (const Digest& file : aggregation.files) {
    VCP_TRY_ASSIGN(kept.emplace_back(), contents.files().keep_intact(file));
  }
  const fl::Round& round = aggregation.round;
  const RemoveOnExit unused_model{round.next_model};
  const RemoveOnExit unused_state{round.next_state};
  VCP_TRY_ASSIGN(const auto outcome, fl::close_round(round, random, fl::on_threads(threads)));
  const auto take = [&contents](const std::filesystem::path& path) -> Result<FlAggregated::File> {
    std::error_code error;
    const std::uint64_t size = std::filesystem::file_size(path, error);
    if (error) return fail(Code::io, "cannot read " + path.string() + ": " + error.message());
    VCP_TRY_ASSIGN(auto pin, contents.adopt(path));
    return FlAggregated::File{.pin = std::move(pin), .size = size};
  };
  VCP_TRY_ASSIGN(auto model, take(round.next_model));
  FlAggregated aggregated{.model = std::move(model),
                          .optimizer = {},
                          .next_clip = outcome.next_clip,
                          .totals = outcome.totals};
  if (!outcome.has_state) return aggregated;
  VCP_TRY_ASSIGN(auto optimizer, take(round.next_state));
  aggregated.optimizer.emplace(std::move(optimizer));
  return aggregated;
}

}  // namespace vcp::server
