// SPDX-License-Identifier: Apache-2.0
#include "vcp/node/agent.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <boost/asio/co_spawn.hpp>
#include <exception>
#include <utility>

#include "content/disk_cache.hpp"
#include "content/fetcher.hpp"
#include "content/kept_states.hpp"
#include "content/preparer.hpp"
#include "content/shared_downloads.hpp"
#include "heartbeats.hpp"
#include "leases/lease_table.hpp"
#include "leases/log_sharing.hpp"
#include "leases/poller.hpp"
#include "leases/reporter.hpp"
#include "leases/workers.hpp"
#include "machine/watch.hpp"
#include "outage_tracker.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/backoff.hpp"
#include "vcp/model/protocol/prefetch.hpp"
#include "wakeup.hpp"

namespace vcp::node {

namespace {

using client::Backoff;
using std::chrono::milliseconds;
using std::chrono::seconds;
using Steady = std::chrono::steady_clock;

constexpr seconds kWatchInterval{2};

/// Once a lease has been downloading or compiling for this long, the coordinator is told at once.
constexpr seconds kNoticeablePreparation{1};

/// How long a state is kept for the next stretch, which may have to wait for slower replicas, and
/// how many are kept for each thread.
constexpr std::chrono::minutes kMaxKeptTime{30};
constexpr std::size_t kKeptPerThread = 4;

/// Extra time for submitting results after the grace period.
constexpr seconds kReportGrace{5};

/// How long a stopping node waits for its last heartbeat and results, and then for the registration
/// that announces its departure. Together with kReportGrace, they stay below the documented 10 s.
constexpr seconds kLastCallsGrace{1};
constexpr seconds kLeavingGrace{3};

/// A node whose uploads have been stuck for this long asks for no leases, which could not start.
constexpr seconds kStuckUploads{1};

/// Each upload needs a connection, and each result that waits for one keeps a file open. These are
/// their shares of the process's file descriptors.
constexpr std::size_t kDescriptorsPerUpload = 16;
constexpr std::size_t kDescriptorsPerUnsentResult = 8;
constexpr std::size_t kMaxUploads = 64;

std::size_t descriptor_limit() {
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  return std::max<std::size_t>(limit.rlim_cur, kDescriptorsPerUpload);
}

/// Returns true if retrying a registration that failed with this error cannot succeed.
bool is_final(const Error& error) {
  return error.code == Code::unauthenticated || error.code == Code::forbidden ||
         error.code == Code::conflict || error.code == Code::invalid ||
         error.code == Code::malformed || error.code == Code::not_found;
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
  Async<void> heartbeat_loop();
  Async<void> watch();
  Async<void> watch_queue();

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
  void pause_changed();
  void hand_over_stretches();
  void run_finished(std::optional<RunStatus> status, bool first);
  void on_fetch_done(std::size_t leases);
  void on_progress();
  void lost_registration();
  std::string state() const;

  const Executor executor_;
  const AgentOptions options_;
  Link& link_;
  Random& random_;
  const std::unique_ptr<DiskCache> cache_;
  const std::unique_ptr<SharedDownloads> shared_;  // may be null
  KeptStates states_;
  MachineWatch machine_;
  Heartbeats heartbeats_;
  LeaseTable lease_table_;
  Fetcher fetcher_;
  Preparer preparer_;
  Poller poller_;
  Reporter reporter_;
  LogSharing log_sharing_;

  std::atomic<Stage> stage_{Stage::running};
  std::atomic<bool> stop_requested_{false};
  std::atomic<bool> registered_{false};
  std::atomic<int> loops_{0};

  OutageTracker outages_;
  Wakeup stop_wakeup_;       // stop() was called, or the node was rejected
  Wakeup heartbeat_wakeup_;  // a heartbeat is due now
  Wakeup watch_wakeup_;      // watch() should recheck stage_
  Wakeup queue_wakeup_;      // there are more leases than threads, or stage_ has changed
  Wakeup settled_wakeup_;    // something finished that drain() may be waiting for

  mutable Mutex mutex_;
  std::string node_id_ VCP_GUARDED_BY(mutex_);
  std::optional<Error> refused_ VCP_GUARDED_BY(mutex_);

  Workers workers_;  // declared last, because its threads use the other members
};

Agent::Impl::Impl(asio::io_context& io, AgentOptions options, Link& link, Execute execute,
                  Machine& machine, const Clock& clock, Random& random,
                  std::unique_ptr<DiskCache> cache)
    : executor_(io.get_executor()),
      options_(std::move(options)),
      link_(link),
      random_(random),
      cache_(std::move(cache)),
      shared_(options_.shared_downloads.empty()
                  ? nullptr
                  : std::make_unique<SharedDownloads>(options_.shared_downloads,
                                                      options_.cache_bytes, *cache_)),
      states_(*cache_, kKeptPerThread * options_.registration.threads),
      machine_(options_, machine, clock),
      heartbeats_(link_, options_.heartbeat_interval),
      lease_table_({.slots = options_.registration.slots,
                    .threads = options_.registration.threads,
                    .memory_mb = options_.memory_mb,
                    .file_bytes = options_.cache_bytes,
                    .unsent_files = descriptor_limit() / kDescriptorsPerUnsentResult}),
      fetcher_(executor_, link_, *cache_, states_, shared_.get(), lease_table_, random_,
               [this](std::size_t leases) { on_fetch_done(leases); }),
      preparer_(options_, *cache_, fetcher_, lease_table_),
      poller_(executor_, link_, random_, options_.poll_wait,
              {.load = [this] { return load(); },
               .wanted = [this] { return admitted(); },
               .on_leases = [this](std::vector<Lease> leases) { accept(std::move(leases)); },
               .on_unknown_node = [this] { lost_registration(); },
               // A heartbeat shows whether the coordinator is unreachable, or is back.
               .on_failing = [this] { heartbeat_wakeup_.notify(); },
               .on_recovered =
                   [this] {
                     if (outages_.outage()) heartbeat_wakeup_.notify();
                   }}),
      reporter_(executor_, link_, lease_table_, random_,
                std::min(descriptor_limit() / kDescriptorsPerUpload, kMaxUploads),
                {.load = [this] { return load(); },
                 .on_progress = [this] { on_progress(); },
                 .on_unknown_node = [this] { lost_registration(); }}),
      log_sharing_(executor_, link_, lease_table_, random_),
      outages_(clock),
      stop_wakeup_(executor_),
      heartbeat_wakeup_(executor_),
      watch_wakeup_(executor_),
      queue_wakeup_(executor_),
      settled_wakeup_(executor_),
      workers_(
          {.threads = options_.registration.threads, .rest = options_.rest}, lease_table_, states_,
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
  start(watch_queue());
  start(heartbeat_loop());
  const std::function<bool()> is_ending = [this] { return stage_ != Stage::running; };
  start(poller_.run(is_ending));
  reporter_.start();
  start(log_sharing_.run(is_ending));
  while (!stop_requested_) co_await stop_wakeup_.wait(std::chrono::minutes(1));
  co_await drain();
  const MutexLock lock(mutex_);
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
        const MutexLock lock(mutex_);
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
    co_await heartbeat_wakeup_.wait(std::max(backoff.next(), link_.delay_for_new_work()));
  }
  co_return Result<>();
}

/// Registering makes all earlier epochs stale, so the current leases are dropped first.
Async<void> Agent::Impl::register_again() {
  spdlog::warn("the coordinator no longer knows this node; registering again");
  lease_table_.cancel_all();
  auto registered = co_await register_node();
  if (!registered) {
    MutexLock lock(mutex_);
    refused_ = std::move(registered.error());
    lock.unlock();
    stop();
  }
  poller_.notify();
}

void Agent::Impl::lost_registration() {
  registered_ = false;
  heartbeat_wakeup_.notify();
}

// Leases

Load Agent::Impl::load() const {
  Load load = lease_table_.load();
  load.round_trip = std::chrono::duration<double, std::milli>(heartbeats_.latency_ms().value_or(0));
  return load;
}

std::uint32_t Agent::Impl::admitted() const {
  if (!registered_ || lease_table_.is_backed_up_since_before(Steady::now() - kStuckUploads)) {
    return 0;
  }
  const Load load = this->load();
  const auto unfinished = static_cast<std::uint32_t>(load.running.size()) + load.waiting;
  return machine_.admits(leases_to_request(load), unfinished);
}

void Agent::Impl::accept(std::vector<Lease> leases) {
  std::optional<milliseconds> shortest;
  for (Lease& lease : leases) {
    if (lease.expires_in.count() > 0)
      shortest = std::min(shortest.value_or(lease.expires_in), lease.expires_in);
    if (auto held = lease_table_.accept(std::move(lease))) fetcher_.provide(held);
  }
  // The leases may have been requested before a pause.
  if (!machine_.paused().empty()) lease_table_.hand_back_unstarted();
  if (lease_table_.has_finished()) reporter_.notify();  // some were handed back immediately
  if (shortest && heartbeats_.set_lease_time(*shortest)) heartbeat_wakeup_.notify();
  if (lease_table_.size() > options_.registration.threads) queue_wakeup_.notify();
}

/// Sends heartbeats while a lease has been waiting for too long, so that it can be recalled.
Async<void> Agent::Impl::watch_queue() {
  while (stage_ == Stage::running) {
    if (lease_table_.size() <= options_.registration.threads) {
      co_await queue_wakeup_.wait(std::chrono::minutes(1));
      continue;
    }
    const milliseconds delay = protocol::recall_delay(load().round_trip);
    const auto now = Steady::now();
    const auto due = lease_table_.waiting_since().value_or(now) + delay;
    if (due <= now) heartbeat_wakeup_.notify();
    const auto next = due <= now ? now + delay : due;
    while (stage_ == Stage::running && Steady::now() < next) {
      co_await queue_wakeup_.wait(std::chrono::ceil<milliseconds>(next - Steady::now()));
    }
  }
}

// Results

void Agent::Impl::run_finished(std::optional<RunStatus> status, bool first) {
  if (status) status == RunStatus::node_error ? machine_.failed() : machine_.succeeded();
  if (first) reporter_.notify();
  if (stage_ != Stage::running) settled_wakeup_.notify();
}

/// Counts content that cannot be fetched as a node error, even if the cause is only a full disk.
void Agent::Impl::on_fetch_done(std::size_t leases) {
  for (; leases > 0; --leases) machine_.failed();
  reporter_.notify();
  settled_wakeup_.notify();
}

void Agent::Impl::on_progress() {
  poller_.notify();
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
    const auto reply = co_await heartbeats_.send(std::move(beat));
    if (reply) {
      apply(*reply);
      outages_.succeeded();
      backoff.reset();
      co_await heartbeat_wakeup_.wait(heartbeats_.wait());
    } else if (is_unknown_node(reply.error())) {
      lost_registration();
    } else if (stage_ != Stage::stopped) {
      outages_.failed("cannot send a heartbeat", reply.error());
      auto wait = std::min(heartbeats_.wait(), std::max(backoff.next(), link_.retry_after()));
      co_await heartbeat_wakeup_.wait(wait);
    }
  }
}

Heartbeat Agent::Impl::make_heartbeat() const {
  Heartbeat beat{.telemetry = machine_.telemetry(), .leases = lease_table_.renewals()};
  const double configured = options_.registration.capabilities.bandwidth_mbps;
  beat.telemetry.bandwidth_mbps =
      std::min(fetcher_.bandwidth_mbps().value_or(configured), configured);
  return beat;
}

void Agent::Impl::apply(const HeartbeatReply& reply) {
  for (const auto& [task_id, epoch] : reply.cancelled) {
    spdlog::debug("lease {} of {} was revoked", std::to_underlying(epoch), task_id);
    lease_table_.cancel(epoch);
  }
  if (!reply.cancelled.empty()) poller_.notify();
  if (is_drained(reply.node_status)) hand_over_stretches();
  preparer_.offer(reply.to_prepare);
}

// Monitoring the machine and its owner's limits

Async<void> Agent::Impl::watch() {
  std::size_t preparing = 0;
  std::uint64_t results = 0;
  while (stage_ == Stage::running) {
    if (machine_.sample()) pause_changed();
    if (!machine_.paused().empty()) hand_over_stretches();
    const auto now = Steady::now();
    lease_table_.hand_back_overdue(now);
    lease_table_.hand_back_ready_before(now - kMaxQueueTime);
    states_.drop_kept_before(now - kMaxKeptTime);
    if (lease_table_.has_finished()) reporter_.notify();
    // Clients that wait should learn why their task has not started, and when it has.
    const std::size_t preparing_now =
        lease_table_.preparing_since_before(now - kNoticeablePreparation);
    if (std::exchange(preparing, preparing_now) != preparing_now) heartbeat_wakeup_.notify();
    // Short tasks come and go between two looks.
    const bool has_worked = std::exchange(results, reporter_.accepted()) != reporter_.accepted();
    preparer_.step(now, {.may_work = registered_ && machine_.paused().empty() &&
                                     heartbeats_.block_reason().empty(),
                         .is_busy = has_worked || lease_table_.size() > 0});
    co_await watch_wakeup_.wait(kWatchInterval);
  }
}

void Agent::Impl::pause_changed() {
  heartbeat_wakeup_.notify();  // so that the coordinator can show the reason to waiting clients
  if (const std::string reason = machine_.paused(); !reason.empty()) {
    spdlog::info("takes no work: {}", reason);
    lease_table_.hand_back_unstarted();
    return;
  }
  spdlog::info("{}", outages_.outage() ? "is no longer paused" : "takes work");
  poller_.notify();
}

/// Unlike other tasks, stretches do not use up the grace period, which their states need to travel.
void Agent::Impl::hand_over_stretches() {
  lease_table_.hand_over_stretches(Steady::now() + options_.grace);
  if (lease_table_.has_finished()) reporter_.notify();
}

// Shutdown

Async<void> Agent::Impl::drain() {
  stage_ = Stage::draining;
  lease_table_.close();
  lease_table_.hand_back_unstarted();
  hand_over_stretches();
  fetcher_.stop();
  if (shared_) shared_->stop();
  link_.interrupt();
  poller_.notify();
  watch_wakeup_.notify();
  queue_wakeup_.notify();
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
  const auto until = Steady::now() + kLeavingGrace;
  auto told = co_await link_.register_node(last);
  // A coordinator that has just restarted has closed the connection that the first try used.
  if (!told && !is_final(told.error()) && Steady::now() < until) {
    told = co_await link_.register_node(last);
  }
  if (told) co_return;
  spdlog::info("cannot notify the coordinator of the shutdown: {}", told.error().message);
}

std::string Agent::Impl::state() const {
  if (stop_requested_) return "is stopping";
  if (auto outage = outages_.outage()) return std::move(*outage);
  if (!registered_) return "has not reached its coordinator yet";
  for (const std::string& reason : {machine_.paused(), heartbeats_.block_reason()}) {
    if (!reason.empty()) return "takes no work: " + reason;
  }
  const std::string failure = poller_.failure();
  return failure.empty() ? "takes work" : "takes no work: cannot get leases: " + failure;
}

AgentSummary Agent::Impl::summary() const {
  AgentSummary summary{.registered = registered_,
                       .paused = machine_.paused(),
                       .state = state(),
                       .newer_version = heartbeats_.newer_version(),
                       .running = lease_table_.running(),
                       .held = lease_table_.size(),
                       .reported = reporter_.accepted()};
  const MutexLock lock(mutex_);
  summary.node_id = node_id_;
  return summary;
}

Result<std::unique_ptr<Agent>> Agent::create(asio::io_context& io, AgentOptions options, Link& link,
                                             Execute execute, Machine& machine, const Clock& clock,
                                             Random& random) {
  VCP_TRY_ASSIGN(auto cache, DiskCache::open(options.cache_directory, options.cache_bytes));
  for (const std::string_view feature : protocol::kFeatures) {
    options.registration.features.emplace_back(feature);
  }
  options.registration.features.emplace_back(protocol::kRecallFeature);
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
