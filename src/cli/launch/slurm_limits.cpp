// SPDX-License-Identifier: Apache-2.0
#include "slurm_limits.hpp"

#include <algorithm>
#include <sstream>

#include "vcp/base/text/ascii.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/text/slurm_time.hpp"

namespace vcp::cli {

namespace {

/// Returns the last value of an option of sbatch, or "".
std::string_view sbatch_value(const std::vector<std::string>& words, const std::string& name,
                              std::string_view short_name = {}) {
  std::string_view value;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string_view word = words[i];
    const bool is_short = !short_name.empty() && word.starts_with(short_name);
    if (word == name || (is_short && word == short_name)) {
      if (++i < words.size()) value = words[i];
    } else if (is_short || word.starts_with(name + "=")) {
      value = word.substr(is_short ? short_name.size() : name.size() + 1);
    }
  }
  return value;
}

/// Returns the value of `NAME=VALUE` or `NAME = VALUE` in scontrol's output, or "".
std::string scontrol_value(std::string_view text, const std::string& name) {
  std::istringstream words{std::string(text)};
  for (std::string word; words >> word;) {
    if (word.starts_with(name + "=")) return word.substr(name.size() + 1);
    if (word == name && words >> word >> word) return word;
  }
  return {};
}

/// Parses a size such as 500 or 4G. Zero stands for all of a host's memory, which is unknown.
std::optional<std::uint64_t> slurm_megabytes(std::string_view text) {
  const std::uint64_t count = take_number<std::uint32_t>(text).value_or(0);
  const std::size_t unit = text.empty() ? 1 : std::string_view("kmgt").find(to_lower(text[0]));
  if (count == 0 || unit == std::string_view::npos) return std::nullopt;
  return ((count << (10 * unit)) + 1023) / 1024;
}

/// Takes the memory from the options, or else from the partition's default or the cluster's.
std::optional<std::uint64_t> memory_of_job(const std::vector<std::string>& options,
                                           std::string_view partition, std::string_view config) {
  const auto has_option = [&options](std::string_view name) {
    return std::ranges::any_of(options,
                               [name](const auto& word) { return word.starts_with(name); });
  };
  if (const auto all = sbatch_value(options, "--mem"); !all.empty()) return slurm_megabytes(all);
  // With these, the memory depends on the host.
  if (has_option("--exclusive") || has_option("--mem-per-gpu") || has_option("--cpus-per-gpu")) {
    return std::nullopt;
  }
  auto each = slurm_megabytes(sbatch_value(options, "--mem-per-cpu"));
  for (const std::string_view defaults : {partition, config}) {
    if (each) break;
    if (const auto all = slurm_megabytes(scontrol_value(defaults, "DefMemPerNode"))) return all;
    each = slurm_megabytes(scontrol_value(defaults, "DefMemPerCPU"));
  }
  if (!each) return std::nullopt;
  return *each * parse_number(sbatch_value(options, "--cpus-per-task", "-c")).value_or(1);
}

}  // namespace

JobLimits find_job_limits(const std::vector<std::string>& options, std::string_view partitions,
                          std::string_view config) {
  const std::string wanted(sbatch_value(options, "--partition", "-p"));
  JobLimits limits;
  std::string chosen;
  std::istringstream lines{std::string(partitions)};
  for (std::string line; std::getline(lines, line);) {
    const std::string name = scontrol_value(line, "PartitionName");
    const bool is_wanted = wanted.empty() ? scontrol_value(line, "Default") == "YES"
                                          : ("," + wanted + ",").contains("," + name + ",");
    const auto time = parse_slurm_time(scontrol_value(line, "MaxTime"));
    constexpr auto kNoLimit = std::chrono::seconds::max();
    if (is_wanted && (chosen.empty() || time.value_or(kNoLimit) > limits.time.value_or(kNoLimit))) {
      limits = {.partition = name, .time = time};
      chosen = line;
    }
  }
  limits.memory_mb = memory_of_job(options, chosen, config);
  return limits;
}

}  // namespace vcp::cli
