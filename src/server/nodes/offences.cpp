// SPDX-License-Identifier: Apache-2.0
#include "offences.hpp"

#include <chrono>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "state/recovery.hpp"
#include "vcp/base/logging.hpp"

namespace vcp::server {
namespace {

/// The log reports one offence per node in each interval, for a limited number of nodes.
constexpr std::chrono::minutes kOffenceLogInterval{1};
constexpr std::size_t kMaxLoggedOffenders = 20;

constexpr std::size_t kMaxNamedSharers = 5;

/// Returns the record of a node that was caught in this cycle, which may also have removed it.
model::NodePtr find_offender(const scheduler::Changes& changes, const Transaction& transaction,
                             const scheduler::Offence& offence) {
  for (const model::NodePtr& removed : changes.removed_offenders) {
    if (removed->id() == offence.node && removed->registered_at == offence.registered_at) {
      return removed;
    }
  }
  return transaction.scheduler.find_node(offence.node);
}

std::string describe_offence(const scheduler::Offence& offence) {
  if (offence.task == TaskId()) return "an administrator distrusts it";
  return "a check contradicted its result for task " + offence.task.to_string() +
         (offence.is_doubt ? ", which a difference in rules may explain" : "");
}

/// Says which other nodes the offence has put on probation.
std::string describe_sharers(const scheduler::Changes& changes, const model::Node& offender,
                             std::uint64_t count) {
  if (count == 0) return "no other node shares it";
  std::string text = "nodes of the same token or invitation that share it:";
  std::uint64_t named = 0;
  for (const auto& change : changes.nodes) {
    const model::Node& other = *change.record;
    const bool shares = other.id() != offender.id() && other.shared_offences > 0 &&
                        other.valid_in_a_row == 0 &&
                        other.registration.credential() == offender.registration.credential();
    if (!shares) continue;
    text.append(named == 0 ? " " : ", ").append(other.id().value);
    if (++named == kMaxNamedSharers) break;
  }
  return count > named ? text + " and " + std::to_string(count - named) + " more" : text;
}

}  // namespace

Result<> OffenceReporter::load(RecoveredState& stored) {
  for (const auto& node : stored.nodes) offenders_.add(*node);
  for (const auto& node : stored.removed_offenders) offenders_.add(*node);
  for (const TaskId& task : stored.refuted) offenders_.add_refuted(task);
  return {};
}

void OffenceReporter::on_commit(scheduler::Changes& changes, CommitCycle& cycle) {
  for (const scheduler::Offence& offence : changes.offences) {
    model::NodePtr node = find_offender(changes, cycle.transaction, offence);
    if (!node) continue;
    if (may_log(offence.node)) {
      spdlog::warn(
          "node {} of owner {} was caught: {}. It is on probation until {} of its results have "
          "been confirmed, or more if it is caught again; "
          "{}",
          offence.node.value, node->registration.owner, describe_offence(offence),
          node->probation_left(), describe_sharers(changes, *node, offence.shared_with));
    }
    Event::OfProbation event{.node = offence.node,
                             .offences = node->offences(),
                             .probation_left = node->probation_left(),
                             .shared_with = offence.shared_with};
    cycle.transaction.announce(std::move(event));
    // Readers learn of the offence only once it is durable, so a failed commit needs no rollback.
    cycle.when_durable.emplace_back([this, node = std::move(node)](const Result<>& durable) {
      if (durable) offenders_.add(*node);
    });
  }
}

bool OffenceReporter::may_log(const NodeId& node) {
  if (const Time now = clock_.steady(); now >= interval_end_) {
    log_omitted();
    logged_.clear();
    interval_end_ = now + kOffenceLogInterval;
  }
  if (logged_.size() < kMaxLoggedOffenders && logged_.insert(node).second) return true;
  ++omitted_;
  return false;
}

void OffenceReporter::log_omitted() {
  if (omitted_ == 0) return;
  spdlog::warn("further contradicted results that were not logged: {}; see `vcp nodes --probation`",
               std::exchange(omitted_, 0));
}

}  // namespace vcp::server
