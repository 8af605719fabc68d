// SPDX-License-Identifier: Apache-2.0
#include "watch.hpp"

#include <chrono>
#include <utility>

namespace vcp::node {

namespace {

/// The machine is idle while other processes' CPU usage, averaged over about 30 s, is below this.
constexpr double kIdleCpuPercent = 25;
constexpr double kIdleNewestWeight = 0.07;

BreakerLimits breaker_limits_of(const protocol::SafetyPolicy& policy) {
  const BreakerLimits usual;
  return {.max_temperature_c = policy.max_temperature_c.value_or(usual.max_temperature_c),
          .max_consecutive_errors =
              policy.max_consecutive_errors.value_or(usual.max_consecutive_errors)};
}

}  // namespace

MachineWatch::MachineWatch(const AgentOptions& options, Machine& machine, const Clock& clock)
    : schedule_(options.schedule),
      machine_(machine),
      clock_(clock),
      breaker_(breaker_limits_of(options.registration.safety_policy)) {}

bool MachineWatch::sample() {
  Sample sample = machine_.sample(std::chrono::steady_clock::now());
  const MutexLock lock(mutex_);
  // Samples taken in quick succession may see no counter change; keep the previous values then.
  if (!sample.cpu_percent) sample.cpu_percent = sample_.cpu_percent;
  if (!sample.power_watts) sample.power_watts = sample_.power_watts;
  const double others = sample.others_cpu_percent.value_or(others_cpu_percent_);
  others_cpu_percent_ += kIdleNewestWeight * (others - others_cpu_percent_);
  sample_ = sample;
  breaker_.measured(sample.hottest, clock_.steady());

  std::string reason = schedule_.pause_reason({
      .time_of_day = local_time_of_day(std::chrono::floor<std::chrono::seconds>(clock_.now())),
      .idle = others_cpu_percent_ < kIdleCpuPercent,
      .on_mains = machine_.on_mains(),
  });
  if (reason.empty()) reason = breaker_.reason(clock_.steady());
  return std::exchange(paused_, reason) != reason;
}

std::string MachineWatch::paused() const {
  const MutexLock lock(mutex_);
  return paused_;
}

void MachineWatch::succeeded() {
  const MutexLock lock(mutex_);
  breaker_.succeeded();
}

void MachineWatch::failed() {
  const MutexLock lock(mutex_);
  breaker_.failed(clock_.steady());
}

std::uint32_t MachineWatch::admits(std::uint32_t wanted, std::uint32_t unfinished) const {
  const MutexLock lock(mutex_);
  return paused_.empty() ? breaker_.admits(wanted, unfinished, clock_.steady()) : 0;
}

Telemetry MachineWatch::telemetry() const {
  const MutexLock lock(mutex_);
  Telemetry telemetry{.cpu_usage_percent = sample_.cpu_percent,
                      .memory_usage_percent = sample_.memory_percent,
                      .power_watts = sample_.power_watts,
                      .paused = paused_};
  if (sample_.hottest) telemetry.temperature_c = sample_.hottest->celsius;
  return telemetry;
}

}  // namespace vcp::node
