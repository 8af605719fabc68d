// SPDX-License-Identifier: Apache-2.0
#include "slurm.hpp"

#include <algorithm>

#include "vcp/base/system/child_process.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/text/slurm_time.hpp"

namespace vcp::node::slurm {

namespace {

std::string_view variable(const Environment& environment, const char* name) {
  const char* const value = environment(name);
  return value == nullptr ? "" : value;
}

bool take(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

/// Returns one host's number in a list such as "4(x2),1", which stands for 4, 4 and 1.
std::optional<std::uint32_t> number_of_host(std::string_view list, std::uint32_t host) {
  do {
    const auto number = take_number<std::uint32_t>(list);
    std::optional<std::uint32_t> times = 1;
    if (take(list, "(x")) {
      times = take_number<std::uint32_t>(list);
      if (!take(list, ")")) break;
    }
    if (!number || !times || !(list.empty() || list.starts_with(','))) break;
    if (host < *times) return number;
    host -= *times;
  } while (take(list, ","));
  return std::nullopt;
}

}  // namespace

Share read_share(const Environment& environment) {
  Share share;
  // Returns 0 for no limit, as Slurm does for a job that has all of a host's memory.
  const auto read = [&](const char* name, std::uint32_t host = 0) -> std::uint32_t {
    const std::string_view text = variable(environment, name);
    const auto number = number_of_host(text, host);
    if (!number && !text.empty()) share.unreadable.emplace_back(name);
    return number.value_or(0);
  };
  const std::uint32_t host = read("SLURM_NODEID");
  share.processes = std::max(read("SLURM_STEP_TASKS_PER_NODE", host), 1U);
  std::uint32_t on_host = read("SLURM_CPUS_ON_NODE");
  if (on_host == 0) on_host = read("SLURM_JOB_CPUS_PER_NODE", host);
  if (on_host > 0) share.processors = std::max(on_host / share.processes, 1U);
  if (const std::uint32_t own = read("SLURM_CPUS_PER_TASK"); own > 0) {
    share.processors = std::min(own, share.processors.value_or(own));
  }
  if (const std::uint64_t each = read("SLURM_MEM_PER_CPU"); each > 0) {
    share.memory_mb = each * share.processors.value_or(1);
  }
  if (const std::uint64_t own = read("SLURM_MEM_PER_NODE") / share.processes; own > 0) {
    share.memory_mb = std::min(own, share.memory_mb.value_or(own));
  }
  return share;
}

std::string job_id(const Environment& environment) {
  // One job of an array has the id of the array, for which squeue would list all of its jobs.
  const std::string array(variable(environment, "SLURM_ARRAY_JOB_ID"));
  const std::string index(variable(environment, "SLURM_ARRAY_TASK_ID"));
  if (!array.empty() && !index.empty()) return array + "_" + index;
  return std::string(variable(environment, "SLURM_JOB_ID"));
}

Result<std::optional<Duration>> time_left(const Environment& environment, Time now) {
  std::string_view stated = variable(environment, "SLURM_JOB_END_TIME");
  if (const auto end = take_number<std::uint32_t>(stated); end && stated.empty()) {
    const Duration left = Time(std::chrono::seconds(*end)) - now;
    // The variable does not change when a job is suspended or extended, so it can be in the past.
    if (left.count() > 0) return std::optional(left);
  }
  const std::string job = job_id(environment);
  if (job.empty()) return std::optional<Duration>();
  auto printed = output_of_program({"timeout", "10", "squeue", "-h", "-j", job, "-o", "%L"});
  if (!printed) return fail(Code::unavailable, "squeue failed, or did not answer in 10 s");
  const std::string line = printed->substr(0, printed->find('\n'));
  if (line == "UNLIMITED" || line == "NOT_SET") return std::optional<Duration>();
  if (const auto left = parse_slurm_time(line)) return std::optional<Duration>(*left);
  return fail(Code::malformed, "squeue printed '" + line + "', which is not a time");
}

}  // namespace vcp::node::slurm
