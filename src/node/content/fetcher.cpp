// SPDX-License-Identifier: Apache-2.0
#include "fetcher.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <exception>
#include <utility>

#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/api.hpp"
#include "vcp/client/backoff.hpp"
#include "vcp/wasm/checkpoints.hpp"
#include "wakeup.hpp"

namespace vcp::node {

namespace {

constexpr std::size_t kMaxDownloads = 4;

/// The maximum attempts after corrupt downloads, and how long transient failures are retried
/// without progress.
constexpr int kAttempts = 4;
constexpr std::chrono::minutes kRetryPeriod{1};

/// The maximum number of digests remembered as too large for this node.
constexpr std::size_t kMaxTooLarge = 10'000;

/// Smaller downloads are dominated by latency, so they are not used to estimate bandwidth.
constexpr std::uint64_t kMeasuredBytes = 256 * 1024;

}  // namespace

Fetcher::Fetcher(Executor executor, Link& link, DiskCache& cache, KeptStates& states,
                 SharedDownloads* shared, LeaseTable& lease_table, Random& random,
                 std::function<void(std::size_t)> on_done)
    : executor_(executor),
      link_(link),
      cache_(cache),
      states_(states),
      shared_(shared),
      lease_table_(lease_table),
      random_(random),
      on_done_(std::move(on_done)) {}

/// Attaches cached content and a kept state to the lease. Returns the first thing that is missing.
std::optional<Fetcher::Wanted> Fetcher::attach_what_is_here(const LeaseEntryPtr& held) {
  std::vector<Digest>& missing = held->missing_content;
  // This runs after every download, so it must not rescan thousands of digests each time.
  if (missing.empty()) {
    missing = held->lease.contents();
    std::ranges::reverse(missing);
  }
  for (; !missing.empty(); missing.pop_back()) {
    auto& file = held->files[missing.back()];
    if (!file) file = cache_.find(missing.back());
    if (!file) return Wanted{.id = missing.back()};
  }
  const protocol::LeasedState* const start = start_of(held->lease);
  if (start == nullptr) return std::nullopt;
  std::optional<ByteSource> state = states_.find(checkpoint_of(*start));
  if (!state) return Wanted{.id = start->blob_id, .state_of = held};
  held->stretch->start = std::move(*state);
  return std::nullopt;
}

void Fetcher::provide(const LeaseEntryPtr& held) {
  auto missing = attach_what_is_here(held);
  if (!missing) {
    lease_table_.ready(held);
    return;
  }
  if (auto why = too_large_reason(missing->id)) {
    lease_table_.refuse(held, std::move(*why));
    on_done_(0);
    return;
  }
  enqueue(std::move(*missing), held);
}

/// Queues a download, unless it is under way. `waiter` may be null.
void Fetcher::enqueue(Wanted wanted, const LeaseEntryPtr& waiter) {
  MutexLock lock(mutex_);
  if (stopped_) return;
  auto [waiting, first] = waiting_.try_emplace(wanted.id);
  if (waiter) waiting->second.push_back(waiter);
  if (!first) return;
  wanted_.push_back(std::move(wanted));
  if (active_ == kMaxDownloads) return;
  ++active_;
  lock.unlock();
  asio::co_spawn(executor_, process_queue(), [](std::exception_ptr thrown) {
    if (thrown) std::rethrow_exception(thrown);
  });
}

/// Returns the error of an earlier download if the content was too large for the cache.
std::optional<std::string> Fetcher::too_large_reason(const Digest& content) const {
  const MutexLock lock(mutex_);
  const auto known = too_large_.find(content);
  return known == too_large_.end() ? std::nullopt : std::optional(known->second);
}

std::optional<Fetcher::Wanted> Fetcher::next() {
  const MutexLock lock(mutex_);
  if (wanted_.empty()) {
    --active_;
    return std::nullopt;
  }
  Wanted first = std::move(wanted_.front());
  wanted_.pop_front();
  return first;
}

Async<void> Fetcher::process_queue() {
  while (auto wanted = next()) {
    auto result = co_await obtain(*wanted);
    done(*wanted, result);
  }
}

Async<Result<>> Fetcher::obtain(const Wanted& wanted) {
  const SharedDownloads::Download download = [this, &wanted](FileClaim& claim) {
    return fetch(wanted, claim);
  };
  // A state is soon superseded, and nobody would remove it from the shared directory then.
  if (shared_ != nullptr && !wanted.state_of) {
    co_return co_await shared_->fetch(wanted.id, download);
  }
  FileClaim none;
  co_return co_await download(none);
}

/// A download, and what its attempts have brought so far.
struct Fetcher::Partial {
  WantedContent rest;
  std::optional<DiskCache::Incoming> file = {};  ///< empty if the next attempt must start again
  // These are set only for a state.
  const Lease* lease = nullptr;
  const protocol::LeasedState* state = nullptr;
  KeptStates::Room room = nullptr;
};

Async<Result<>> Fetcher::fetch(const Wanted& wanted, FileClaim& claim) {
  client::Backoff backoff(random_, std::chrono::milliseconds(200), std::chrono::seconds(5));
  Partial partial{.rest = {.id = wanted.id}};
  if (wanted.state_of) {
    partial.lease = &wanted.state_of->lease;
    partial.state = start_of(*partial.lease);
    partial.room = states_.empty_room();
    VCP_CO_TRY(states_.resize(partial.room, partial.state->size));
  }
  std::uint64_t furthest = 0;
  int corrupt = 0;
  // Set at the first failure, because a download may run for longer than the retry period.
  std::optional<std::chrono::steady_clock::time_point> until;
  while (true) {
    auto result = co_await try_fetch(partial, claim);
    if (result) co_return result;
    if (!until || partial.rest.offset > furthest) {
      furthest = partial.rest.offset;
      until = std::chrono::steady_clock::now() + kRetryPeriod;
      backoff.reset();
    }
    const Code code = result.error().code;
    const bool again = code == Code::corrupt ? ++corrupt < kAttempts
                                             : client::is_transient(code) &&
                                                   std::chrono::steady_clock::now() < *until;
    if (!again) co_return result;
    if (code == Code::corrupt) {
      spdlog::warn("downloading {} again, from the coordinator: {}", wanted.id.to_string(),
                   result.error().message);
      partial.file.reset();
      partial.rest.may_use_bucket = false;
      furthest = 0;
    }
    std::function<bool()> stopped = [this] {
      const MutexLock lock(mutex_);
      return stopped_;
    };
    if (stopped()) co_return result;
    const auto wait = std::max(backoff.next(), link_.retry_after());
    co_await pause_unless(executor_, wait, std::move(stopped));
  }
}

Async<Result<>> Fetcher::try_fetch(Partial& partial, FileClaim& claim) {
  if (!partial.file) {
    VCP_CO_TRY_ASSIGN(auto incoming, cache_.begin());
    partial.file.emplace(std::move(incoming));
    partial.rest.offset = 0;
  }
  // The wait for the first byte is the server's, which may be compressing or fetching the content.
  std::optional<std::chrono::steady_clock::time_point> begin;
  const ByteSink sink = [&partial, &begin, &claim](std::string_view part) -> Result<> {
    claim.renew();
    if (!begin) begin = std::chrono::steady_clock::now();
    partial.rest.offset += part.size();
    if (partial.state != nullptr && partial.rest.offset > partial.state->size) {
      return fail(Code::corrupt, "the state is larger than its lease says");
    }
    Result<> written = partial.file->append(part);
    if (!written) partial.file.reset();  // The file may no longer match its running hash.
    return written;
  };
  VCP_CO_TRY_ASSIGN(const std::uint64_t travelled, co_await link_.download(partial.rest, sink));
  if (begin) measured(travelled, std::chrono::steady_clock::now() - *begin);
  Result<> stored = store(partial, *partial.file);
  partial.file.reset();
  co_return stored;
}

Result<> Fetcher::store(Partial& partial, DiskCache::Incoming& file) {
  if (partial.state == nullptr) {
    // Kept states give way to content. Those in use cannot, and then the cache is full for a while.
    (void)states_.resize(states_.empty_room(), partial.rest.offset);
    return cache_.admit(partial.rest.id, file);
  }
  VCP_TRY_ASSIGN(const auto path, file.finish(partial.rest.id));
  VCP_TRY_ASSIGN(ByteSource state, wasm::open_state(path));
  states_.keep(partial.lease->task_id, checkpoint_of(*partial.state), std::move(state),
               partial.room);
  return {};
}

void Fetcher::done(const Wanted& wanted, const Result<>& result) {
  const Digest& content = wanted.id;
  std::string why;
  if (!result) {
    why = (wanted.state_of ? "cannot fetch the state " : "cannot fetch ") + content.to_string() +
          ": " + result.error().message;
  }
  const bool too_large = !result && result.error().code == Code::too_large;
  MutexLock lock(mutex_);
  if (too_large) {
    if (too_large_.size() >= kMaxTooLarge) too_large_.clear();
    too_large_.emplace(content, why);
  }
  auto node = waiting_.extract(content);
  lock.unlock();
  if (!node) return;
  if (!result) spdlog::warn("{}", why);
  // Running out of disk space is this node's problem, so it must not count against the task.
  const bool no_room = !result && result.error().code == Code::no_space;
  for (const LeaseEntryPtr& held : node.mapped()) {
    if (result) {
      provide(held);
    } else if (too_large) {
      lease_table_.refuse(held, why);
    } else {
      lease_table_.abandon(held, no_room ? RunStatus::handed_back : RunStatus::node_error, why);
    }
  }
  on_done_(result || too_large ? 0 : node.mapped().size());
}

std::size_t Fetcher::active() const {
  const MutexLock lock(mutex_);
  return active_;
}

void Fetcher::stop() {
  const MutexLock lock(mutex_);
  stopped_ = true;
  wanted_.clear();
  waiting_.clear();
}

void Fetcher::measured(std::uint64_t bytes, std::chrono::duration<double> time) {
  if (bytes < kMeasuredBytes || time.count() <= 0) return;
  double mbps = static_cast<double>(bytes) * 8 / 1e6 / time.count();
  const MutexLock lock(mutex_);
  bandwidth_mbps_ = bandwidth_mbps_ ? 0.7 * *bandwidth_mbps_ + 0.3 * mbps : mbps;
}

std::optional<double> Fetcher::bandwidth_mbps() const {
  const MutexLock lock(mutex_);
  return bandwidth_mbps_;
}

}  // namespace vcp::node
