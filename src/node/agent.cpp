// SPDX-License-Identifier: Apache-2.0
#include "vcp/node/agent.hpp"

#include <algorithm>
#include <atomic>
#include <boost/asio/co_spawn.hpp>
#include <exception>
#include <mutex>
#include <utility>

#include "breaker.hpp"
#include "content/disk_cache.hpp"
#include "content/fetcher.hpp"
#include "content/shared_downloads.hpp"
#include "leases/lease_table.hpp"
#include "leases/log_sharing.hpp"
#include "leases/prefetch.hpp"
#include "leases/reporter.hpp"
#include "leases/workers.hpp"
#include "outage_tracker.hpp"
#include "release.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"
#include "vcp/base/version.hpp"
#include "vcp/client/backoff.hpp"
#include "wakeup.hpp"

namespace vcp::node {

namespace {

using client::Backoff;
using std::chrono::milliseconds;
using std::chrono::seconds;
using Steady = std::chrono::steady_clock;

constexpr seconds kWatchInterval{2};
constexpr milliseconds kShortestHeartbeat{200};

/// A prefetched lease that has waited this long for a thread is handed back for other nodes to run.
constexpr seconds kMaxQueueTime{5};

/// Extra time for submitting results after the grace period.
constexpr seconds kReportGrace{5};

/// How long a stopping node waits for its last heartbeat and results, and then for the registration
/// that announces its departure. Together with kReportGrace, they stay below the documented 10 s.
constexpr seconds kLastCallsGrace{1};
constexpr seconds kLeavingGrace{3};

/// Consecutive failed lease requests before the node's state shows the failure. A single one may be
/// caused by a proxy or a failover.
constexpr int kFailedPollsShown = 2;

/// The machine is idle while other processes' CPU usage, averaged over about 30 s, is below this.
constexpr double kIdleCpuPercent = 25;
constexpr double kIdleNewestWeight = 0.07;

/// Returns true if retrying a registration that failed with this error cannot succeed.
bool is_final(const Error& error) {
  return error.code == Code::unauthenticated || error.code == Code::forbidden ||
         error.code == Code::conflict || error.code == Code::invalid ||
         error.code == Code::malformed || error.code == Code::not_found;
}

/// Returns why the coordinator withholds work from a node with this status, or an empty string.
std::string_view block_reason_of(std::string_view node_status) {
  if (node_status == "draining") return "an administrator has drained it";
  if (node_status == "safe_mode") return "the coordinator has put it in safe mode";
  return {};
}

}  // namespace

class Agent::Impl {
 public:
  Impl(asio::io_context& io, AgentOptions options, Link& link, Execute execute, Machine& machine,
       const Clock& clock, Random& random, std::unique_ptr<DiskCache> cache);
  ~Impl() { lease_table_.shut_down(); }

  Async<Result<>> run();
  void stop();
  AgentSummary summary() const;

 private:
  enum class Stage : std::uint8_t { running, draining, stopped };

  // The main loops, one coroutine each, followed by their helpers.
  void start(Async<void> loop);
  Async<void> poll();
  Async<void> heartbeat_loop();
  Async<void> watch();

  Registration registration() const;
  Async<Result<>> register_node();
  Async<void> register_again();
  Async<void> drain();
  Async<void> leave();

  Load load() const;
  std::uint32_t admitted() const;
  void accept(std::vector<Lease> leases);
  Heartbeat make_heartbeat() const;
  void apply(const HeartbeatReply& reply);
  milliseconds heartbeat_wait() const;
  void sample_machine();
  void set_paused(std::string reason);
  bool is_paused() const;
  void run_finished(std::optional<RunStatus> status, bool first);
  void on_fetch_done(std::size_t leases);
  void on_progress();
  void lost_registration();
  void poll_failed(const Error& error, int in_a_row);
  void polls_recovered();
  std::string state() const;

  const Executor executor_;
  const AgentOptions options_;
  Link& link_;
  Machine& machine_;
  const Clock& clock_;
  Random& random_;
  const std::unique_ptr<DiskCache> cache_;
  const std::unique_ptr<SharedDownloads> shared_;  // may be null
  LeaseTable lease_table_;
  Fetcher fetcher_;
  Reporter reporter_;
  LogSharing log_sharing_;

  std::atomic<Stage> stage_{Stage::running};
  std::atomic<bool> stop_requested_{false};
  std::atomic<bool> registered_{false};
  std::atomic<int> loops_{0};

  OutageTracker outages_;
  Wakeup stop_wakeup_;       // stop() was called, or the node was rejected
  Wakeup room_wakeup_;       // there may be room for leases
  Wakeup heartbeat_wakeup_;  // a heartbeat is due now
  Wakeup watch_wakeup_;      // watch() should recheck stage_
  Wakeup settled_wakeup_;    // something finished that drain() may be waiting for

  mutable std::mutex mutex_;  // guards the members below
  Breaker breaker_;
  Sample sample_;
  double others_cpu_percent_;
  std::optional<double> latency_ms_;
  std::optional<milliseconds> lease_time_;
  milliseconds asked_interval_{0};  // the coordinator's wish for heartbeats; 0 if it has none
  std::string node_id_;
  std::string newer_version_;
  std::string paused_;
  std::string_view block_reason_;  // why the coordinator withholds work
  std::string poll_failure_;       // why lease requests keep failing
  std::optional<Error> refused_;

  Workers workers_;  // declared last, because its threads use the other members
};

Agent::Impl::Impl(asio::io_context& io, AgentOptions options, Link& link, Execute execute,
                  Machine& machine, const Clock& clock, Random& random,
                  std::unique_ptr<DiskCache> cache)
    : executor_(io.get_executor()),
      options_(std::move(options)),
      link_(link),
      machine_(machine),
      clock_(clock),
      random_(random),
      cache_(std::move(cache)),
      shared_(options_.shared_downloads.empty()
                  ? nullptr
                  : std::make_unique<SharedDownloads>(options_.shared_downloads,
                                                      options_.cache_bytes, *cache_)),
      lease_table_({.slots = options_.registration.slots,
                    .threads = options_.registration.threads,
                    .memory_mb = options_.memory_mb,
                    .file_bytes = options_.cache_bytes}),
      fetcher_(executor_, link_, *cache_, shared_.get(), lease_table_, random_,
               [this](std::size_t leases) { on_fetch_done(leases); }),
      reporter_(executor_, link_, lease_table_, random_,
                {.load = [this] { return load(); },
                 .on_progress = [this] { on_progress(); },
                 .on_unknown_node = [this] { lost_registration(); }}),
      log_sharing_(executor_, link_, lease_table_, random_),
      outages_(clock_),
      stop_wakeup_(executor_),
      room_wakeup_(executor_),
      heartbeat_wakeup_(executor_),
      watch_wakeup_(executor_),
      settled_wakeup_(executor_),
      breaker_({.max_temperature_c = options_.registration.safety_policy.max_temperature_c.value_or(
                    BreakerLimits().max_temperature_c),
                .max_consecutive_errors =
                    options_.registration.safety_policy.max_consecutive_errors.value_or(
                        BreakerLimits().max_consecutive_errors)}),
      others_cpu_percent_(100),
      workers_(
          {.threads = options_.registration.threads, .rest = options_.rest}, lease_table_,
          std::move(execute),
          [this](std::optional<RunStatus> status, bool first) { run_finished(status, first); },
          [this] { log_sharing_.notify(); }) {}

Async<Result<>> Agent::Impl::run() {
  VCP_CO_TRY(co_await register_node());
  if (stop_requested_) {
    co_await leave();
    co_return Result<>();
  }
  start(watch());
  start(heartbeat_loop());
  start(poll());
  reporter_.start();
  std::function<bool()> is_ending = [this] { return stage_ != Stage::running; };
  start(log_sharing_.run(std::move(is_ending)));
  while (!stop_requested_) co_await stop_wakeup_.wait(std::chrono::minutes(1));
  co_await drain();
  std::scoped_lock lock(mutex_);
  if (refused_) co_return std::unexpected(*refused_);
  co_return Result<>();
}

void Agent::Impl::start(Async<void> loop) {
  ++loops_;
  asio::co_spawn(executor_, std::move(loop), [this](std::exception_ptr thrown) {
    if (thrown) std::rethrow_exception(thrown);
    --loops_;
    settled_wakeup_.notify();
  });
}

void Agent::Impl::stop() {
  // Otherwise, a pending registration would keep run() waiting for a frozen coordinator.
  if (!stop_requested_.exchange(true) && !registered_) link_.cancel_calls_after(kLeavingGrace);
  stop_wakeup_.notify();
  heartbeat_wakeup_.notify();
}

// Registration

Registration Agent::Impl::registration() const {
  Registration current = options_.registration;
  if (options_.work_ends) {
    const seconds left = std::chrono::floor<seconds>(*options_.work_ends - Steady::now());
    current.time_left_sec = static_cast<std::uint32_t>(std::max(left, seconds(0)).count());
  }
  return current;
}

Async<Result<>> Agent::Impl::register_node() {
  Backoff backoff(random_, milliseconds(200), seconds(5));
  while (!stop_requested_) {
    const Registration current = registration();
    auto registered = co_await link_.register_node(current);
    if (registered) {
      {
        const std::scoped_lock lock(mutex_);
        node_id_ = *registered;
      }
      registered_ = true;
      outages_.succeeded();
      spdlog::info("registered as {}", *registered);
      co_return Result<>();
    }
    if (is_final(registered.error())) co_return std::unexpected(std::move(registered.error()));
    if (stop_requested_) break;
    outages_.failed("cannot register", registered.error());
    co_await heartbeat_wakeup_.wait(std::max(backoff.next(), link_.retry_after()));
  }
  co_return Result<>();
}

/// Registering makes all earlier epochs stale, so the current leases are dropped first.
Async<void> Agent::Impl::register_again() {
  spdlog::warn("the coordinator no longer knows this node; registering again");
  lease_table_.cancel_all();
  auto registered = co_await register_node();
  if (!registered) {
    std::unique_lock lock(mutex_);
    refused_ = std::move(registered.error());
    lock.unlock();
    stop();
  }
  room_wakeup_.notify();
}

void Agent::Impl::lost_registration() {
  registered_ = false;
  heartbeat_wakeup_.notify();
}

// Leases

Load Agent::Impl::load() const {
  Load load = lease_table_.load();
  std::scoped_lock lock(mutex_);
  if (latency_ms_) load.round_trip = std::chrono::duration<double, std::milli>(*latency_ms_);
  return load;
}

std::uint32_t Agent::Impl::admitted() const {
  const Load load = this->load();
  std::scoped_lock lock(mutex_);
  if (!paused_.empty()) return 0;
  auto unfinished = static_cast<std::uint32_t>(load.running.size()) + load.waiting;
  return breaker_.admits(leases_to_request(load), unfinished, clock_.steady());
}

Async<void> Agent::Impl::poll() {
  Backoff backoff(random_, milliseconds(100), seconds(2));
  int failures = 0;
  while (stage_ == Stage::running) {
    std::uint32_t wanted = registered_ ? admitted() : 0;
    if (wanted == 0) {
      co_await room_wakeup_.wait(seconds(1));
      continue;
    }
    const auto head_start = lease_request_delay(load(), wanted);
    if (head_start.count() > 0) {
      co_await pause_for(executor_, head_start);
      wanted = std::max(wanted, admitted());
    }
    // After repeated failures, poll without waiting so that recovery is noticed immediately.
    const seconds poll_wait = failures < kFailedPollsShown ? options_.poll_wait : seconds(0);
    auto leases = co_await link_.lease(wanted, poll_wait);
    if (leases) {
      backoff.reset();
      if (std::exchange(failures, 0) > 0) polls_recovered();
      accept(std::move(*leases));
    } else if (stage_ == Stage::running) {
      poll_failed(leases.error(), ++failures);
      const auto wait = std::max(backoff.next(), link_.retry_after());
      std::function<bool()> is_ending = [this] { return stage_ != Stage::running; };
      co_await pause_unless(executor_, wait, std::move(is_ending));
    }
  }
}

void Agent::Impl::poll_failed(const Error& error, int in_a_row) {
  if (is_unknown_node(error)) lost_registration();
  spdlog::debug("cannot get leases: {}", error.message);
  if (in_a_row != kFailedPollsShown) return;
  {
    const std::scoped_lock lock(mutex_);
    poll_failure_ = reason_of(error);
  }
  heartbeat_wakeup_.notify();  // a heartbeat will show whether the coordinator is unreachable
}

void Agent::Impl::polls_recovered() {
  if (outages_.outage()) heartbeat_wakeup_.notify();
  const std::scoped_lock lock(mutex_);
  poll_failure_.clear();
}

void Agent::Impl::accept(std::vector<Lease> leases) {
  std::optional<milliseconds> shortest;
  for (Lease& lease : leases) {
    if (lease.expires_in.count() > 0)
      shortest = std::min(shortest.value_or(lease.expires_in), lease.expires_in);
    if (auto held = lease_table_.accept(std::move(lease))) fetcher_.provide(held);
  }
  if (is_paused()) lease_table_.hand_back_unstarted();  // they were requested before the pause
  if (lease_table_.has_finished())
    reporter_.notify();  // report leases that were handed back immediately
  if (!shortest) return;
  auto before = heartbeat_wait();
  {
    std::scoped_lock lock(mutex_);
    lease_time_ = shortest;
  }
  if (heartbeat_wait() < before) heartbeat_wakeup_.notify();
}

// Results

void Agent::Impl::run_finished(std::optional<RunStatus> status, bool first) {
  if (status) {
    std::scoped_lock lock(mutex_);
    status == RunStatus::node_error ? breaker_.failed(clock_.steady()) : breaker_.succeeded();
  }
  if (first) reporter_.notify();
  if (stage_ != Stage::running) settled_wakeup_.notify();
}

/// Counts content that cannot be fetched as a node error, even if the cause is only a full disk.
void Agent::Impl::on_fetch_done(std::size_t leases) {
  {
    std::scoped_lock lock(mutex_);
    for (; leases > 0; --leases) breaker_.failed(clock_.steady());
  }
  reporter_.notify();
  settled_wakeup_.notify();
}

void Agent::Impl::on_progress() {
  room_wakeup_.notify();
  settled_wakeup_.notify();
}

// Heartbeats

Async<void> Agent::Impl::heartbeat_loop() {
  Backoff backoff(random_, milliseconds(200), seconds(5));
  while (stage_ != Stage::stopped) {
    if (!registered_) {
      co_await register_again();
      if (!registered_) break;
    }
    Heartbeat beat = make_heartbeat();
    auto begin = Steady::now();
    const std::uint64_t failovers = link_.failovers();
    auto reply = co_await link_.heartbeat(beat);
    if (reply) {
      std::chrono::duration<double, std::milli> latency = Steady::now() - begin;
      // Don't count a failover as latency, which could put the node into safe mode.
      if (failovers == link_.failovers()) {
        std::scoped_lock lock(mutex_);
        latency_ms_ = latency_ms_ ? 0.7 * *latency_ms_ + 0.3 * latency.count() : latency.count();
      }
      apply(*reply);
      outages_.succeeded();
      backoff.reset();
      co_await heartbeat_wakeup_.wait(heartbeat_wait());
    } else if (is_unknown_node(reply.error())) {
      lost_registration();
    } else if (stage_ != Stage::stopped) {
      outages_.failed("cannot send a heartbeat", reply.error());
      auto wait = std::min(heartbeat_wait(), std::max(backoff.next(), link_.retry_after()));
      co_await heartbeat_wakeup_.wait(wait);
    }
  }
}

Heartbeat Agent::Impl::make_heartbeat() const {
  Heartbeat beat{.leases = lease_table_.renewals()};
  auto measured = fetcher_.bandwidth_mbps();
  std::scoped_lock lock(mutex_);
  double configured = options_.registration.capabilities.bandwidth_mbps;
  std::optional<double> temperature;
  if (sample_.hottest) temperature = sample_.hottest->celsius;
  beat.telemetry = {.bandwidth_mbps = measured ? std::min(*measured, configured) : configured,
                    .avg_latency_ms = latency_ms_,
                    .cpu_usage_percent = sample_.cpu_percent,
                    .memory_usage_percent = sample_.memory_percent,
                    .temperature_c = temperature,
                    .power_watts = sample_.power_watts,
                    .paused = paused_};
  return beat;
}

void Agent::Impl::apply(const HeartbeatReply& reply) {
  for (const auto& [task_id, epoch] : reply.cancelled) {
    spdlog::debug("lease {} of {} was revoked", std::to_underlying(epoch), task_id);
    lease_table_.cancel(epoch);
  }
  if (!reply.cancelled.empty()) room_wakeup_.notify();
  const std::scoped_lock lock(mutex_);
  block_reason_ = block_reason_of(reply.node_status);
  asked_interval_ = reply.interval;
  const bool is_newer = parse_release(reply.version) > parse_release(kVersion);
  if (is_newer && reply.version != newer_version_) {
    spdlog::warn(
        "the coordinator offers the newer version {}; this is {}, and it does not update itself",
        reply.version, kVersion);
  }
  newer_version_ = is_newer ? reply.version : "";
}

/// Returns at most a third of the lease duration, so that leases survive two lost heartbeats.
milliseconds Agent::Impl::heartbeat_wait() const {
  std::scoped_lock lock(mutex_);
  auto wait = options_.heartbeat_interval;
  if (asked_interval_.count() > 0) wait = std::min(wait, asked_interval_);
  if (lease_time_) wait = std::min(wait, *lease_time_ / 3);
  return std::max(wait, kShortestHeartbeat);
}

// Monitoring the machine and its owner's limits

Async<void> Agent::Impl::watch() {
  while (stage_ == Stage::running) {
    sample_machine();
    lease_table_.hand_back_ready_before(LeaseEntry::Clock::now() - kMaxQueueTime);
    if (lease_table_.has_finished()) reporter_.notify();
    co_await watch_wakeup_.wait(kWatchInterval);
  }
}

void Agent::Impl::sample_machine() {
  Sample sample = machine_.sample(Steady::now());
  std::unique_lock lock(mutex_);
  // Samples taken in quick succession may see no counter change; keep the previous values then.
  if (!sample.cpu_percent) sample.cpu_percent = sample_.cpu_percent;
  if (!sample.power_watts) sample.power_watts = sample_.power_watts;
  double others = sample.others_cpu_percent.value_or(others_cpu_percent_);
  others_cpu_percent_ += kIdleNewestWeight * (others - others_cpu_percent_);
  sample_ = sample;
  breaker_.measured(sample.hottest, clock_.steady());

  Conditions conditions{
      .time_of_day = local_time_of_day(std::chrono::floor<seconds>(clock_.now())),
      .idle = others_cpu_percent_ < kIdleCpuPercent,
      .on_mains = machine_.on_mains(),
  };
  std::string reason = breaker_.reason(clock_.steady());
  lock.unlock();
  if (std::string why = options_.schedule.pause_reason(conditions); !why.empty())
    reason = std::move(why);
  set_paused(std::move(reason));
}

bool Agent::Impl::is_paused() const {
  const std::scoped_lock lock(mutex_);
  return !paused_.empty();
}

void Agent::Impl::set_paused(std::string reason) {
  std::unique_lock lock(mutex_);
  if (reason == paused_) return;
  const std::string resumes = outages_.outage() ? "is no longer paused" : "takes work";
  spdlog::info("{}", reason.empty() ? resumes : "takes no work: " + reason);
  paused_ = std::move(reason);
  bool paused = !paused_.empty();
  lock.unlock();
  heartbeat_wakeup_.notify();  // so that the coordinator can show the reason to waiting clients
  if (!paused) {
    room_wakeup_.notify();
    return;
  }
  lease_table_.hand_back_unstarted();
  reporter_.notify();
}

// Shutdown

Async<void> Agent::Impl::drain() {
  stage_ = Stage::draining;
  lease_table_.close();
  lease_table_.hand_back_unstarted();
  fetcher_.stop();
  if (shared_) shared_->stop();
  link_.interrupt();
  room_wakeup_.notify();
  watch_wakeup_.notify();
  reporter_.retry_now();
  log_sharing_.notify();

  const auto until = Steady::now() + options_.grace;
  while (lease_table_.running() > 0 && Steady::now() < until) {
    auto left = std::chrono::ceil<milliseconds>(until - Steady::now());
    co_await settled_wakeup_.wait(left);
  }
  lease_table_.hand_back_running();
  const auto report_until = Steady::now() + kReportGrace;
  const auto is_in_time = [&] {
    return Steady::now() < report_until || (reporter_.is_sending_files() && Steady::now() < until);
  };
  while (lease_table_.size() > 0 && registered_ && is_in_time()) {
    co_await settled_wakeup_.wait(milliseconds(100));
  }

  stage_ = Stage::stopped;
  heartbeat_wakeup_.notify();
  const auto calls_until = Steady::now() + kLastCallsGrace;
  while (loops_ > 0 || reporter_.is_active() || fetcher_.active() > 0) {
    reporter_.stop();
    link_.interrupt();  // again, because a request may have started since the last call
    link_.cancel_file_uploads();
    if (Steady::now() >= calls_until) link_.cancel_calls_after(milliseconds(0));
    co_await settled_wakeup_.wait(milliseconds(100));
  }
  co_await leave();
}

/// Tells the coordinator that the node is going offline. As with any registration, leases granted
/// during the interrupted last poll are reassigned immediately instead of at their deadline.
Async<void> Agent::Impl::leave() {
  if (!registered_) co_return;
  Registration last = registration();
  last.leaving = true;
  link_.cancel_calls_after(kLeavingGrace);
  const auto told = co_await link_.register_node(last);
  if (told) co_return;
  spdlog::info("cannot notify the coordinator of the shutdown: {}", told.error().message);
}

std::string Agent::Impl::state() const {
  if (stop_requested_) return "is stopping";
  if (auto outage = outages_.outage()) return std::move(*outage);
  if (!registered_) return "has not reached its coordinator yet";
  const std::scoped_lock lock(mutex_);
  if (!paused_.empty()) return "takes no work: " + paused_;
  if (!block_reason_.empty()) return "takes no work: " + std::string(block_reason_);
  if (!poll_failure_.empty()) return "takes no work: cannot get leases: " + poll_failure_;
  return "takes work";
}

AgentSummary Agent::Impl::summary() const {
  AgentSummary summary{.registered = registered_,
                       .state = state(),
                       .running = lease_table_.running(),
                       .held = lease_table_.size(),
                       .reported = reporter_.accepted()};
  std::scoped_lock lock(mutex_);
  summary.node_id = node_id_;
  summary.paused = paused_;
  summary.newer_version = newer_version_;
  return summary;
}

Result<std::unique_ptr<Agent>> Agent::create(asio::io_context& io, AgentOptions options, Link& link,
                                             Execute execute, Machine& machine, const Clock& clock,
                                             Random& random) {
  VCP_TRY_ASSIGN(auto cache, DiskCache::open(options.cache_directory, options.cache_bytes));
  for (const std::string_view feature : protocol::kFeatures) {
    options.registration.features.emplace_back(feature);
  }
  auto impl = std::make_unique<Impl>(io, std::move(options), link, std::move(execute), machine,
                                     clock, random, std::move(cache));
  return std::unique_ptr<Agent>(new Agent(std::move(impl)));
}

Agent::Agent(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Agent::~Agent() = default;

Async<Result<>> Agent::run() { return impl_->run(); }
void Agent::stop() { impl_->stop(); }
AgentSummary Agent::summary() const { return impl_->summary(); }

}  // namespace vcp::node
