// SPDX-License-Identifier: Apache-2.0
#include "vcp/node/machine.hpp"

#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/system/file.hpp"
#include "vcp/base/text/number.hpp"

namespace vcp::node {

namespace fs = std::filesystem;

namespace {

/// Returns the first line of a /proc or /sys file, or an empty string if it cannot be read.
std::string line_of(const fs::path& path) { return first_line(path).value_or(""); }

std::optional<std::uint64_t> read_number(const fs::path& path) {
  return leading_number(line_of(path));
}

/// Returns the value in KiB of a /proc/meminfo line such as "MemTotal:  123 kB".
std::optional<std::uint64_t> meminfo(const fs::path& root, std::string_view name) {
  std::ifstream file(root / "proc/meminfo");
  for (std::string line; std::getline(file, line);) {
    if (!line.starts_with(name) || line.size() <= name.size() || line[name.size()] != ':') continue;
    std::string_view rest = std::string_view(line).substr(name.size() + 1);
    rest.remove_prefix(std::min(rest.find_first_not_of(' '), rest.size()));
    return leading_number(rest);
  }
  return std::nullopt;
}

/// Lists the entries of `directory`. Returns an empty list if it does not exist.
std::vector<fs::path> entries(const fs::path& directory) {
  std::vector<fs::path> found;
  std::error_code ec;
  for (const auto& entry : fs::directory_iterator(directory, ec)) found.push_back(entry.path());
  return found;
}

/// Returns the CPU time of this process and its terminated children, in clock ticks.
std::uint64_t own_ticks() {
  double seconds = 0;
  for (int who : {RUSAGE_SELF, RUSAGE_CHILDREN}) {
    rusage usage{};
    getrusage(who, &usage);
    for (const timeval& time : {usage.ru_utime, usage.ru_stime}) {
      seconds += static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
    }
  }
  return static_cast<std::uint64_t>(seconds * static_cast<double>(sysconf(_SC_CLK_TCK)));
}

}  // namespace

std::uint64_t Machine::memory_mb() const {
  std::uint64_t bytes = 0;
  if (const auto kib = meminfo(root_, "MemTotal")) {
    bytes = *kib * 1024;
  } else if (struct sysinfo system{}; sysinfo(&system) == 0) {  // /proc is hidden
    bytes = std::uint64_t{system.totalram} * system.mem_unit;
  }
  return std::min(bytes, cgroup_.memory_limit().value_or(bytes)) >> 20;
}

bool Machine::on_mains() const {
  bool on_battery = false;
  bool unplugged = false;
  bool supplied = false;
  for (const auto& supply : entries(root_ / "sys/class/power_supply")) {
    if (line_of(supply / "scope") == "Device") continue;  // a peripheral, such as a mouse
    if (line_of(supply / "type") == "Battery") {
      if (read_number(supply / "present") == 0) continue;
      on_battery = true;
      const std::string status = line_of(supply / "status");
      supplied |= status == "Charging" || status == "Full" || status == "Not charging";
    } else if (const auto online = read_number(supply / "online")) {
      if (*online > 0) return true;
      unplugged = true;
    }
  }
  // Some machines report only their battery, and not the charger.
  return !on_battery || (supplied && !unplugged);
}

Sample Machine::sample(std::chrono::steady_clock::time_point now) {
  Sample sample{.memory_percent = memory_percent(),
                .hottest = sensors_.hottest(),
                .power_watts = power_watts(now)};
  sample_cpu(sample);
  return sample;
}

std::optional<Machine::CpuTimes> Machine::cpu_times() const {
  std::istringstream line(line_of(root_ / "proc/stat"));
  std::string name;
  line >> name;
  // user nice system idle iowait irq softirq steal. Later fields are already included in these.
  std::uint64_t ticks[8] = {};
  for (auto& value : ticks) line >> value;
  if (name != "cpu" || !line) return std::nullopt;
  CpuTimes times{.own = own_ticks()};
  for (auto value : ticks) times.total += value;
  times.busy = times.total - ticks[3] - ticks[4];
  return times;
}

void Machine::sample_cpu(Sample& sample) {
  auto times = cpu_times();
  auto last = std::exchange(last_cpu_, times);
  if (!times || !last || times->total <= last->total) return;
  auto total = static_cast<double>(times->total - last->total);
  auto busy = static_cast<double>(times->busy) - static_cast<double>(last->busy);
  auto own = static_cast<double>(times->own - last->own);
  sample.cpu_percent = std::clamp(100 * busy / total, 0.0, 100.0);
  sample.others_cpu_percent = std::clamp(100 * (busy - own) / total, 0.0, 100.0);
}

std::optional<double> Machine::memory_percent() const {
  if (const auto of_limit = cgroup_.memory_percent()) return of_limit;
  auto total = meminfo(root_, "MemTotal");
  auto available = meminfo(root_, "MemAvailable");
  if (!total || !available || *total == 0) return std::nullopt;
  return 100 - 100 * static_cast<double>(*available) / static_cast<double>(*total);
}

std::optional<double> Machine::power_watts(std::chrono::steady_clock::time_point now) {
  std::optional<std::uint64_t> microjoules;
  for (const auto& zone : entries(root_ / "sys/class/powercap")) {
    // Count whole packages ("intel-rapl:0"), not their subzones ("intel-rapl:0:1").
    std::string name = zone.filename();
    if (!name.starts_with("intel-rapl:") || std::ranges::count(name, ':') != 1) continue;
    if (auto value = read_number(zone / "energy_uj")) {
      microjoules = microjoules.value_or(0) + *value;
    }
  }
  if (!microjoules) return std::nullopt;
  auto last = std::exchange(last_energy_, Energy{*microjoules, now});
  // If the counter decreased, it has wrapped around.
  if (!last || *microjoules < last->microjoules || now <= last->at) return std::nullopt;
  std::chrono::duration<double> elapsed = now - last->at;
  return static_cast<double>(*microjoules - last->microjoules) / 1e6 / elapsed.count();
}

}  // namespace vcp::node
