// SPDX-License-Identifier: Apache-2.0
#include "recorder.hpp"

#include <algorithm>
#include <chrono>
#include <fstream>
#include <iterator>
#include <utility>

#include "vcp/base/logging.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/text/plain_text.hpp"

namespace vcp::node {
namespace {

using namespace std::chrono_literals;

/// The maximum age of the data that `vcp-node status` shows.
constexpr auto kSaveInterval = 2s;

/// The maximum number of runs per minute that are logged individually.
constexpr std::size_t kMaxLinesPerMinute = 20;

std::string describe(const Cost& cost) {
  const std::string time =
      fmt::format("{:.3f} s", std::chrono::duration<double>(cost.time).count());
  return cost.gas == 0 ? time : fmt::format("{}, {:.3g} gas", time, static_cast<double>(cost.gas));
}

/// Returns the gas that a run is known to have used. Most traps lose the count and are charged the
/// whole limit, which says nothing about the work done.
std::uint64_t counted_gas(const Report& report, const Run& run) {
  const bool is_exact = report.status == RunStatus::ok || report.status == RunStatus::exit_code ||
                        report.status == RunStatus::out_of_gas;
  const std::uint64_t total = is_exact || report.gas_used < run.gas_limit ? report.gas_used : 0;
  if (!run.stretch) return total;
  return std::max({total, run.stretch->gas, run.stretch->from_gas}) - run.stretch->from_gas;
}

Activity read_record(const std::filesystem::path& file) {
  std::ifstream stream(file, std::ios::binary);
  if (!stream) return {};
  const std::string json{std::istreambuf_iterator<char>(stream), {}};
  auto activity = Activity::parse(json);
  if (activity) return std::move(*activity);
  spdlog::warn("{}: cannot read the record of earlier tasks; starting a new one: {}", file.string(),
               activity.error().message);
  return {};
}

}  // namespace

Recorder::Recorder(const std::filesystem::path& data_dir, std::string coordinator,
                   const Clock& clock)
    : file_(data_dir / kFile), clock_(clock), activity_(read_record(file_)) {
  activity_.coordinator = std::move(coordinator);
  activity_.state = "is starting";
  activity_.failure.clear();
  activity_.newer_version.clear();
  activity_.running.clear();
  if (activity_.since == Time{}) activity_.since = clock.now();
  save();
  writer_ = std::jthread([this](const std::stop_token& stop) { write(stop); });
}

void Recorder::close() {
  if (!writer_.joinable()) return;
  writer_.request_stop();
  writer_.join();
  set_state("has stopped");
  log_summary();
  save();
}

Execute Recorder::recording(Execute run) {
  return [this, run = std::move(run)](const Job& job) {
    const std::uint64_t number = begin(job.lease);
    Report report;  // if the run throws, this default (a node error) is recorded
    try {
      report = job.lease.stretch ? run(with_progress(job, number)) : run(job);
    } catch (...) {
      end(number, report);
      throw;
    }
    end(number, report);
    return report;
  };
}

void Recorder::set_state(std::string state) {
  const MutexLock lock(mutex_);
  if (state == activity_.state) return;
  activity_.state = std::move(state);
  changed_ = state_changed_ = true;
  wake_.notify_one();
}

void Recorder::set_node_id(const std::string& node_id) {
  const MutexLock lock(mutex_);
  changed_ = changed_ || node_id != activity_.node_id;
  activity_.node_id = node_id;
}

void Recorder::set_newer_version(const std::string& version) {
  const MutexLock lock(mutex_);
  changed_ = changed_ || version != activity_.newer_version;
  activity_.newer_version = version;
}

std::string Recorder::set_failure(const Error& error) {
  const MutexLock lock(mutex_);
  changed_ = true;
  activity_.failure =
      "it has been cut off since " + to_rfc3339(clock_.now()) + ": " + plain_text(error.message);
  return activity_.failure;
}

std::uint64_t Recorder::begin(const Lease& lease) {
  const MutexLock lock(mutex_);
  changed_ = true;
  Run run{.task_id = lease.task_id,
          .owner = lease.owner,
          .module_id = lease.module_id.to_string(),
          .began = clock_.now(),
          .gas_limit = lease.limits.gas};
  if (lease.stretch) {
    run.stretch = StretchProgress{.from_gas = gas_before(lease),
                                  .gas = gas_before(lease),
                                  .until_gas = lease.stretch->until_gas};
  }
  activity_.running.emplace(next_run_, std::move(run));
  return next_run_++;
}

/// Returns a copy of the job that records its checkpoints too.
Job Recorder::with_progress(const Job& job, std::uint64_t number) {
  Job copy = job;
  copy.on_checkpoint = [this, &job, number](const Checkpoint& reached) {
    if (job.on_checkpoint) job.on_checkpoint(reached);
    const MutexLock lock(mutex_);
    changed_ = true;
    if (auto& stretch = activity_.running.at(number).stretch) stretch->gas = reached.gas;
  };
  return copy;
}

void Recorder::end(std::uint64_t number, const Report& report) {
  const MutexLock lock(mutex_);
  changed_ = true;
  Run run = std::move(activity_.running.extract(number).mapped());
  run.status = to_string(report.status);
  run.cost = {.tasks = 1,
              .time = report.execution_time,
              .gas = counted_gas(report, run),
              .last = clock_.now()};
  run.stretch.reset();
  log(run);
  activity_.add(std::move(run));
}

void Recorder::log(const Run& run) {
  if (lines_ == kMaxLinesPerMinute) {
    rest_.add(run.cost);
    return;
  }
  ++lines_;
  spdlog::info("ran task {} for {}: {}, {}", run.task_id, run.owner, run.status,
               describe(run.cost));
}

/// Logs one summary line for the past minute's runs that were not logged individually.
void Recorder::log_summary() {
  const MutexLock lock(mutex_);
  lines_ = 0;
  const Cost rest = std::exchange(rest_, {});
  if (rest.tasks > 0) spdlog::info("ran {} more tasks: {}", rest.tasks, describe(rest));
}

void Recorder::write(const std::stop_token& stop) {
  auto minute_began = std::chrono::steady_clock::now();
  while (!stop.stop_requested()) {
    {
      MutexLock lock(mutex_);
      wake_.wait_for(lock, stop, kSaveInterval,
                     [this]() VCP_REQUIRES(mutex_) { return state_changed_; });
      state_changed_ = false;
    }
    if (const auto now = std::chrono::steady_clock::now(); now >= minute_began + 1min) {
      minute_began = now;
      log_summary();
    }
    save();
  }
}

void Recorder::save() {
  Activity snapshot;
  {
    const MutexLock lock(mutex_);
    if (!std::exchange(changed_, false)) return;
    snapshot = activity_;
  }
  const Result<> saved = replace_file(file_, snapshot.to_json());
  if (!saved) spdlog::warn("the record of tasks was not saved: {}", saved.error().message);
}

}  // namespace vcp::node
