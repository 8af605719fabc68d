// SPDX-License-Identifier: Apache-2.0
#include "health.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "database_error.hpp"
#include "vcp/base/logging.hpp"

namespace vcp::store {
namespace {

constexpr std::array<std::string_view, kKindsOfWork> kWorkNames = {
    "lead or follow", "commit",         "store content",
    "fetch content",  "remove content", "make a snapshot"};

/// Clients cannot write while any of these is failing (a submission may need its module
/// downloaded), so their failures count as a single outage.
constexpr std::array kWrites = {Work::commit, Work::lead, Work::upload, Work::download};

/// Limits the log lines per outage, because messages may differ in some detail each time.
constexpr std::size_t kMaxReasonsLogged = 6;

}  // namespace

void Health::failed(Work work, const Error& error) { note(work, error, false); }

void Health::gave_up(Work work, const Error& error) { note(work, error, true); }

void Health::note(Work work, const Error& error, bool is_lasting) {
  const MutexLock lock(mutex_);
  State& state = states_[std::to_underlying(work)];
  Error reason = for_clients(error);
  const bool begins = !state.error && !has_write_error();
  const bool is_new = std::ranges::find(logged_, reason.message) == logged_.end();
  if (begins || (is_new && logged_.size() < kMaxReasonsLogged)) {
    spdlog::warn("cannot {}: {}", kWorkNames[std::to_underlying(work)], error.message);
    if (is_new && logged_.size() < kMaxReasonsLogged) logged_.push_back(reason.message);
  }
  state.is_lasting = is_lasting || state.error.has_value();
  if (error.code == Code::no_space) ++state.no_space_failures;
  state.error = std::move(reason);
}

void Health::succeeded(Work work) {
  const MutexLock lock(mutex_);
  if (!std::exchange(states_[std::to_underlying(work)], {}).error || has_write_error()) return;
  spdlog::info("the database works again: able to {}", kWorkNames[std::to_underlying(work)]);
  if (std::ranges::none_of(states_, [](const State& each) { return each.error.has_value(); })) {
    logged_.clear();
  }
}

void Health::reset() {
  for (std::size_t work = 0; work < kKindsOfWork; ++work) succeeded(static_cast<Work>(work));
}

std::optional<Error> Health::error(Work work) const {
  const MutexLock lock(mutex_);
  const State& state = states_[std::to_underlying(work)];
  return state.is_lasting ? state.error : std::nullopt;
}

std::optional<Error> Health::outage() const {
  for (const Work work : kWrites) {
    if (std::optional<Error> found = error(work)) return found;
  }
  return std::nullopt;
}

unsigned Health::no_space_failures(Work work) const {
  const MutexLock lock(mutex_);
  return states_[std::to_underlying(work)].no_space_failures;
}

bool Health::has_write_error() const {
  return std::ranges::any_of(kWrites, [this](Work work) VCP_REQUIRES(mutex_) {
    return states_[std::to_underlying(work)].error.has_value();
  });
}

}  // namespace vcp::store
