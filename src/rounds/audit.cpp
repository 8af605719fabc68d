// SPDX-License-Identifier: Apache-2.0
#include "vcp/rounds/audit.hpp"

#include <utility>

#include "parse.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/system/file_hash.hpp"

namespace vcp::rounds {

namespace {

Result<> check_opens(const Receipt& receipt, const Opening& opening) {
  if (opening.updates.empty() || commit_to(opening.updates) != receipt.updates) {
    return fail(Code::corrupt, "the kept updates are not those in the receipt");
  }
  if (receipt.unmasking && sha256(opening.unmasking) != *receipt.unmasking) {
    return fail(Code::corrupt, "the kept secrets are not those in the receipt");
  }
  for (const CountedUpdate& update : opening.updates) {
    const bool is_current = update.round == receipt.round && update.model == receipt.before.model;
    if (!is_current && update.round >= receipt.round) {
      return fail(Code::corrupt, json::quote(update.client) + " was given a different model");
    }
  }
  return {};
}

Result<fl::Round> gather_inputs(const Receipt& receipt, const Opening& opening,
                                const FetchFile& fetch) {
  VCP_TRY_ASSIGN(Rule rule, parse<Rule>(receipt.rule));
  fl::Round round;
  VCP_TRY_ASSIGN(round.strategy, fl::validate_strategy(rule.strategy, opening.updates.size()));
  round.tensors = std::move(rule.tensors);
  round.variance_floor = rule.variance_floor;
  if (receipt.unmasking) {
    VCP_TRY_ASSIGN(round.unmasking, parse<fl::Unmasking>(opening.unmasking));
    const bool is_private = !receipt.privacy.empty();
    if (round.unmasking->unit != rule.unit || round.unmasking->bits != rule.bits ||
        round.unmasking->is_private != is_private) {
      return fail(Code::corrupt, "the sum was not scaled as the receipt says");
    }
  }
  VCP_TRY_ASSIGN(round.model, fetch(receipt.before.model));
  if (receipt.before.optimizer) {
    VCP_TRY_ASSIGN(round.state, fetch(*receipt.before.optimizer));
  }
  for (const CountedUpdate& update : opening.updates) {
    VCP_TRY_ASSIGN(auto file, fetch(update.file));
    VCP_TRY_ASSIGN(auto base, fetch(update.model));
    round.updates.push_back({.client_id = update.client,
                             .file = std::move(file),
                             .num_samples = update.num_samples,
                             .kind = update.kind,
                             .staleness = receipt.round - update.round,
                             .base = std::move(base)});
  }
  return round;
}

}  // namespace

Result<> check_continues(const Receipt& previous, const Receipt& next) {
  if (next.previous != sha256(render(previous))) {
    return fail(Code::corrupt, "the receipt does not name that of the round before");
  }
  if (next.before != previous.after) {
    return fail(Code::corrupt, "the round does not start from the result of the round before");
  }
  return {};
}

Result<> recompute(const Receipt& receipt, const Opening& opening, const FetchFile& fetch,
                   const std::filesystem::path& folder, const fl::ParallelFor& parallel) {
  VCP_TRY(check_opens(receipt, opening));
  VCP_TRY_ASSIGN(fl::Round round, gather_inputs(receipt, opening, fetch));
  round.next_model = folder / "next-model";
  round.next_state = folder / "next-optimizer";
  SystemRandom unused;
  VCP_TRY_ASSIGN(const auto outcome, fl::close_round(round, unused, parallel));

  TrainingState after;
  VCP_TRY_ASSIGN(after.model, hash_file(round.next_model));
  if (outcome.has_state) {
    VCP_TRY_ASSIGN(after.optimizer, hash_file(round.next_state));
  }
  if (after.model != receipt.after.model) {
    return fail(Code::corrupt, "the updates give the model " + after.model.to_string() +
                                   ", but the receipt has " + receipt.after.model.to_string());
  }
  if (after != receipt.after) {
    return fail(Code::corrupt, "the updates give another optimizer state than the receipt has");
  }
  return {};
}

}  // namespace vcp::rounds
