// SPDX-License-Identifier: Apache-2.0
#include "draw.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "retries/doubts.hpp"
#include "state/receipts/level.hpp"

namespace vcp::server {

using model::CheckOutcome;

namespace {

bool was_answered_by(const model::Task& row, const std::string& node) {
  const auto is_its_answer = [&node](const model::NodeResult& answer) {
    return answer.judgement == model::Judgement::accepted && answer.lease.node.value == node;
  };
  const auto is_its_word = [&node](const model::Voucher& each) { return each.node.value == node; };
  return std::ranges::any_of(row.node_results, is_its_answer) ||
         (row.stretches && std::ranges::any_of(row.stretches->verified.vouchers, is_its_word));
}

/// Returns whether any segment of the row's run has an answer from the node.
bool rests_on_node(const Views& views, const model::Task& row, const std::string& node) {
  model::TaskPtr earlier;
  for (const model::Task* segment = &row; segment != nullptr; segment = earlier.get()) {
    if (was_answered_by(*segment, node)) return true;
    const std::optional<model::Link> previous = segment->spec->lineage->previous;
    earlier = previous ? views.tasks.find(previous->task).value_or(nullptr) : nullptr;
  }
  return false;
}

bool is_known_right(const model::Task& row) {
  if (row.was_found(CheckOutcome::right)) return true;
  // The level of a segment says nothing about the state from which it began.
  if (row.spec->lineage->previous) return false;
  const log::Assurance level = verification_level(row);
  return level == log::Assurance::rechecked || level == log::Assurance::proof;
}

}  // namespace

void RowDraw::add(const model::Task& row) {
  Check& check = drawn_.check;
  const CheckOptions& options = check.options;
  CheckCounts& counts = check.counts;
  const std::optional<std::uint32_t> index = row_index_of(row);
  if (options.indexes && !(index && std::ranges::binary_search(*options.indexes, *index))) return;
  if (options.node && !rests_on_node(views_, row, *options.node)) return;
  if (row.status != model::TaskStatus::completed || row.next) {
    ++counts.not_completed;
    if (!is_final(row.status) || row.next) ++counts.not_ended;
    return;
  }
  ++counts.rows;
  note_sources(row);
  if (row.was_found(CheckOutcome::wrong)) {
    ++counts.known_wrong;
    check.add({row.id, index, CheckOutcome::wrong, {}, row.later_check->detail});
  } else if (is_known_right(row)) {
    ++counts.known_right;
  } else if (std::vector<TaskId>& rows = drawn_.rows;
             rows.size() < options.sample.value_or(kMaxCheckedRows)) {
    rows.push_back(row.id);
  } else if (const std::uint64_t place = random_.below(counts.unknown()); place < rows.size()) {
    rows[place] = row.id;  // This is reservoir sampling.
  }
}

void RowDraw::note_sources(const model::Task& row) {
  std::vector<Stage>& sources = drawn_.check.sources;
  for (const model::WorkId& id : lenders_of(*row.spec)) {
    if (sources.size() == Check::kMaxSources) return;
    if (std::ranges::count(sources, id, &Stage::id) > 0) continue;
    sources.push_back({.id = id, .is_set = views_.sets.find({id.bytes}) != nullptr});
  }
}

Result<DrawnCheck> RowDraw::finish() && {
  const CheckOptions& options = drawn_.check.options;
  CheckCounts& counts = drawn_.check.counts;
  if (counts.rows == 0 && options.node) {
    return fail_field("/node_id", "no completed row has an answer from " + *options.node);
  }
  if (counts.rows == 0 && options.indexes) {
    return fail_field("/indexes", "none of these rows has completed");
  }
  if (counts.rows == 0) return fail(Code::invalid, "there is no completed result to check");
  if (!options.sample && counts.unknown() > kMaxCheckedRows) {
    return fail_field("/sample", "a check runs at most " + std::to_string(kMaxCheckedRows) +
                                     " rows, so it needs a sample of these " +
                                     std::to_string(counts.unknown()));
  }
  counts.drawn = static_cast<std::uint32_t>(drawn_.rows.size());
  return std::move(drawn_);
}

}  // namespace vcp::server
