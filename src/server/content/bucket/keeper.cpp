// SPDX-License-Identifier: Apache-2.0
#include "keeper.hpp"

#include <unordered_set>
#include <utility>

#include "claims.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

/// The shortest time between rounds, unless deletions are waiting.
constexpr Duration kKeeperTick = std::chrono::seconds(1);
constexpr std::size_t kDeletionsPerRound = 100;
constexpr int kRefusalsPerRound = 10;

constexpr Duration kOrphanSearchInterval = std::chrono::days(1);
constexpr int kRoundsBeforeSearchingAgain = 6;

/// Deletes the objects of the oldest tombstones up to `until`, and adds those to `deleted`.
Result<> delete_due_objects(const BucketContents& contents, Time until,
                            std::vector<Tombstone>& deleted) {
  std::vector<Tombstone> due;
  VCP_TRY(Tombstone::for_each(contents.records(), [&](const Tombstone& tombstone) {
    if (tombstone.at > until) return false;
    due.push_back(tombstone);
    return due.size() < kDeletionsPerRound;
  }));
  Result<> outcome;
  int refusals = 0;
  for (const Tombstone& tombstone : due) {
    Result<> removed = contents.bucket().remove(tombstone.object.key(contents.mesh()));
    if (removed) {
      deleted.push_back(tombstone);
      continue;
    }
    // A hold on one object must not keep all later ones in the bucket.
    outcome = std::move(removed);
    if (outcome.error().code != Code::forbidden || ++refusals == kRefusalsPerRound) break;
  }
  return outcome;
}

/// Finds the objects that have neither a record nor a tombstone, which crashes and failed uploads
/// leave behind. Objects with other keys are not ours, and are never touched.
Result<> find_orphaned_objects(BucketContents& contents) {
  std::unordered_set<std::uint64_t> buried;
  VCP_TRY(Tombstone::for_each(contents.records(), [&buried](const Tombstone& tombstone) {
    buried.insert(tombstone.object.id);
    return true;
  }));
  const auto check = [&](const Bucket::Object& listed) -> Result<> {
    const std::optional<ContentObject> object = ContentObject::parse(listed.key, contents.mesh());
    return object && !buried.contains(object->id) ? contents.note_if_unused(*object) : Result<>();
  };
  return contents.bucket().list(ContentObject::keys_of(contents.mesh()), check);
}

}  // namespace

Result<> BucketKeeper::load(RecoveredState& /*stored*/) {
  if (contents_ == nullptr) return {};
  VCP_TRY_ASSIGN(record_, BucketRecord::read(contents_->records()));
  claim_.term = services_.random.next();
  next_tick_ = next_round_ = next_search_ = services_.clock.steady();
  return {};
}

void BucketKeeper::on_commit(scheduler::Changes& /*changes*/, CommitCycle& cycle) {
  if (!next_tick_) return;
  const Time now = services_.clock.steady();
  if (now < *next_tick_) return;
  next_tick_ = now + kKeeperTick;
  contents_->forget(gate_.durable());
  const std::vector<ContentObject> unused = contents_->take_unused();
  for (const ContentObject& object : unused) {
    Tombstone{.at = cycle.transaction.now, .object = object}.put(cycle.transaction.batch);
  }
  // A copy of the store that lacks the newest objects must not know the newest claim.
  const bool has_news = contents_->take_news();
  if (has_news || now >= next_round_ || !contents_->works()) {
    begin_round(cycle, has_news || claim_.generation == 0 || record_.has_rivals);
  }
}

void BucketKeeper::begin_round(CommitCycle& cycle, bool is_claim_due) {
  next_tick_.reset();
  if (is_claim_due) {
    ++claim_.generation;
    claim_.put(cycle.transaction.batch);
  }
  Plan plan{.claim = claim_,
            .to_admit = is_admitted_ ? std::nullopt : std::optional(record_),
            .delete_until = cycle.transaction.now - options_.delete_after};
  cycle.follow_up([this, plan = std::move(plan)] {
    services_.pools.bucket.post([this, plan] {
      const auto work = [&] { return Result<Findings>(visit_bucket(plan)); };
      queue_.push_internal(
          [this, findings = Pool::guarded(work).value_or(Findings())](Result<CommitCycle*> next) {
            if (next) end_round(**next, findings);
          });
    });
  });
}

BucketKeeper::Findings BucketKeeper::visit_bucket(const Plan& plan) const {
  services_.contents.files().trim_cache();
  const Result<Claims> claims = Claims::read(*contents_);
  const auto check = [&]() -> Result<> {
    VCP_TRY(claims);
    return plan.to_admit ? claims->admit(*contents_, *plan.to_admit)
                         : claims->check_mark(*contents_);
  };
  const Result<> checked = check();
  if (services_.pools.stopping.stop_requested()) return {};
  contents_->note_check(checked);
  if (!checked) return {};

  Findings findings{.works = true, .tidied = claims->replace_with(*contents_, plan.claim)};
  if (!claims->rivals.empty()) {
    findings.rivalry = claims->advice(*contents_);
  } else {
    // A full bucket refuses the claim, and needs the deletions all the more.
    Result<> deleted = delete_due_objects(*contents_, plan.delete_until, findings.deleted);
    if (!deleted) findings.tidied = std::move(deleted);
  }
  return findings;
}

void BucketKeeper::end_round(CommitCycle& cycle, const Findings& findings) {
  const Time now = services_.clock.steady();
  const bool has_backlog = findings.deleted.size() == kDeletionsPerRound;
  next_tick_ = has_backlog ? now : now + kKeeperTick;
  next_round_ = has_backlog || !findings.works ? now : now + options_.look_every;
  if (!findings.works) return;
  is_admitted_ = true;
  for (const Tombstone& tombstone : findings.deleted) tombstone.erase(cycle.transaction.batch);
  const bool has_failed = !findings.tidied;
  if (std::exchange(is_failure_logged_, has_failed) != has_failed && has_failed) {
    spdlog::warn("cannot renew the claim on the bucket or delete from it; will retry: {}",
                 findings.tidied.error().message);
  }
  note_rivals(cycle, findings.rivalry);
  if (!record_.has_rivals && now >= next_search_) {
    next_search_ = now + kOrphanSearchInterval;
    services_.pools.bucket.post([this] { search_for_orphans(); });
  }
}

void BucketKeeper::note_rivals(CommitCycle& cycle, const std::string& rivalry) {
  const bool has_rivals = !rivalry.empty();
  if (std::exchange(record_.has_rivals, has_rivals) != has_rivals) {
    record_.put(cycle.transaction.batch);
    next_round_ = services_.clock.steady();
  }
  if (std::exchange(is_rivalry_logged_, has_rivals) == has_rivals) return;
  // A deposed leader takes its successor for a rival. It cannot commit, and so says nothing.
  cycle.follow_up([this, rivalry] {
    if (rivalry.empty()) return spdlog::info("no other store uses {} any more", contents_->name());
    spdlog::error("another copy of this mesh's store uses {} too, so nothing is deleted there. {}",
                  contents_->name(), rivalry);
  });
}

void BucketKeeper::search_for_orphans() {
  Result<> searched = find_orphaned_objects(*contents_);
  if (searched) {
    searched =
        contents_->bucket().discard_unfinished(services_.clock.now() - kOrphanSearchInterval);
  }
  if (searched || services_.pools.stopping.stop_requested()) return;
  spdlog::warn("cannot look for abandoned uploads; will retry: {}", searched.error().message);
  if (searched.error().code != Code::unavailable) return;  // Tomorrow is soon enough.
  queue_.push_internal([this](Result<CommitCycle*> cycle) {
    if (!cycle) return;
    next_search_ = services_.clock.steady() + kRoundsBeforeSearchingAgain * options_.look_every;
  });
}

}  // namespace vcp::server
