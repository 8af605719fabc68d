// SPDX-License-Identifier: Apache-2.0
#include "doubt_cache.hpp"

namespace vcp::server {

namespace {

/// The cache starts afresh at this size, which takes about 20 MB.
constexpr std::size_t kMaxCachedDoubts = 250'000;

}  // namespace

std::uint64_t DoubtCache::generation() {
  const MutexLock lock(mutex_);
  catch_up();
  return generation_;
}

std::optional<DoubtOrigins> DoubtCache::find(const TaskId& lender) {
  const MutexLock lock(mutex_);
  catch_up();
  if (sound_.contains(lender)) return DoubtOrigins();
  const auto found = doubtful_.find(lender);
  if (found == doubtful_.end()) return std::nullopt;
  return found->second;
}

void DoubtCache::put(std::uint64_t generation, const TaskId& lender, const DoubtOrigins& origins) {
  const MutexLock lock(mutex_);
  catch_up();
  if (generation != generation_) return;
  if (origins.empty()) {
    sound_.insert(lender);
  } else {
    doubtful_.insert_or_assign(lender, origins);
  }
}

std::optional<SetDoubts> DoubtCache::find(const model::Set& set) {
  if (offenders_.empty()) return SetDoubts();
  const MutexLock lock(mutex_);
  catch_up();
  if (sound_sets_.contains(set.id)) return SetDoubts();
  const auto found = sets_.find(set.id);
  if (found == sets_.end() || found->second.first != set.commit) return std::nullopt;
  return found->second.second;
}

void DoubtCache::put(std::uint64_t generation, const model::Set& set, const SetDoubts& doubts) {
  const MutexLock lock(mutex_);
  catch_up();
  if (generation == generation_) sets_.insert_or_assign(set.id, std::pair(set.commit, doubts));
}

void DoubtCache::assume_sound(const model::SetId& set) {
  if (offenders_.empty()) return;
  const MutexLock lock(mutex_);
  catch_up();
  sound_sets_.insert(set);
}

void DoubtCache::stop_assuming_sound(const model::SetId& set) {
  const MutexLock lock(mutex_);
  sound_sets_.erase(set);
}

void DoubtCache::note_repair() {
  const MutexLock lock(mutex_);
  ++generation_;
  doubtful_.clear();
  sets_.clear();
}

/// Empties the cache if a node has been caught since the last call, or if the cache is full.
void DoubtCache::catch_up() {
  const std::uint64_t version = offenders_.version();
  const std::size_t size = sound_.size() + doubtful_.size() + sound_sets_.size() + sets_.size();
  if (version == offenders_version_ && size < kMaxCachedDoubts) return;
  if (std::exchange(offenders_version_, version) != version) ++generation_;
  sound_.clear();
  doubtful_.clear();
  sound_sets_.clear();
  sets_.clear();
}

}  // namespace vcp::server
