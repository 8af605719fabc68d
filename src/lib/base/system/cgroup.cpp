// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/system/cgroup.hpp"

#include <sched.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>

#include "vcp/base/system/file.hpp"
#include "vcp/base/text/number.hpp"

namespace vcp {

namespace fs = std::filesystem;

namespace {

/// Larger limits mean "unlimited", which cgroup v1 reports as the maximum number of pages.
constexpr std::uint64_t kUnlimited = std::uint64_t{1} << 60;

/// A mounted hierarchy: the group `root` and its descendants appear at `point`.
struct Mount {
  std::string controller;  ///< empty for cgroup v2
  fs::path root;
  fs::path point;
};

std::vector<std::string> split(const std::string& text, char separator) {
  std::vector<std::string> parts;
  std::istringstream in(text);
  for (std::string part; std::getline(in, part, separator);) parts.push_back(part);
  return parts;
}

/// Returns the standard mount points, followed by those that this system reports. A container may
/// see its own group mounted in place of the machine's root group.
std::vector<Mount> mounts(const fs::path& root) {
  const fs::path usual = root / "sys/fs/cgroup";
  std::vector<Mount> found{{"", "/", usual},
                           {"", "/", usual / "unified"},
                           {"cpu", "/", usual / "cpu"},
                           {"memory", "/", usual / "memory"}};
  std::ifstream file(root / "proc/self/mountinfo");
  // "36 35 0:30 /docker/1f /sys/fs/cgroup/cpu,cpuacct rw - cgroup cgroup rw,cpu,cpuacct"
  for (std::string line; std::getline(file, line);) {
    const std::size_t dash = line.find(" - cgroup");
    if (dash == std::string::npos) continue;
    const std::vector<std::string> place = split(line.substr(0, dash), ' ');
    const std::vector<std::string> kind = split(line.substr(dash + 3), ' ');
    if (place.size() < 5 || kind.size() < 3) continue;
    const fs::path point = root / fs::path(place[4]).relative_path();
    if (kind[0] == "cgroup2") found.push_back({"", place[3], point});
    for (const std::string& option : split(kind[2], ',')) {
      if (option == "cpu" || option == "memory") found.push_back({option, place[3], point});
    }
  }
  return found;
}

/// Adds the group and its ancestors to `levels`, as far as they are visible under the mount.
void add_levels(const Mount& mount, const fs::path& group, std::vector<fs::path>& levels) {
  fs::path below = group.lexically_relative(mount.root);
  if (below.empty() || below.begin()->string() == "..") below = ".";
  for (; below.has_relative_path() && below != "."; below = below.parent_path()) {
    levels.push_back(mount.point / below);
  }
  levels.push_back(mount.point);
}

std::optional<std::uint64_t> read_number(const fs::path& path) {
  return leading_number(first_line(path).value_or(""));
}

/// Returns the smaller value, ignoring any that is absent.
template <class T>
std::optional<T> least(std::optional<T> a, std::optional<T> b) {
  return a && b ? std::min(a, b) : (a ? a : b);
}

std::optional<double> quota(const fs::path& group) {  // "50000 100000" or "max 100000"
  std::istringstream line(first_line(group / "cpu.max").value_or(""));
  double time = 0;
  double period = 0;
  if (line >> time >> period && time > 0 && period > 0) return time / period;
  const auto old_time = read_number(group / "cpu.cfs_quota_us");  // -1 means no quota
  const auto old_period = read_number(group / "cpu.cfs_period_us");
  if (!old_time || !old_period || *old_time == 0 || *old_period == 0) return std::nullopt;
  return static_cast<double>(*old_time) / static_cast<double>(*old_period);
}

std::optional<std::uint64_t> limit(const fs::path& group) {
  auto bytes = least(read_number(group / "memory.max"), read_number(group / "memory.high"));
  bytes = least(bytes, read_number(group / "memory.limit_in_bytes"));
  return bytes && *bytes < kUnlimited ? bytes : std::nullopt;
}

/// Returns the group's memory usage, excluding memory that the kernel can reclaim immediately.
std::optional<std::uint64_t> used(const fs::path& group) {
  auto bytes = read_number(group / "memory.current");
  const bool unified = bytes.has_value();
  if (!unified) bytes = read_number(group / "memory.usage_in_bytes");
  if (!bytes) return std::nullopt;
  std::ifstream statistics(group / "memory.stat");
  std::string name;
  for (std::uint64_t value = 0; statistics >> name >> value;) {
    // In cgroup v1, only the counters that start with "total_" include child groups.
    const bool reclaimable =
        unified ? name == "active_file" || name == "inactive_file" || name == "slab_reclaimable"
                : name == "total_active_file" || name == "total_inactive_file";
    if (reclaimable) *bytes -= std::min(*bytes, value);
  }
  return bytes;
}

}  // namespace

Cgroup::Cgroup(const fs::path& root) {
  // Maps each controller to its group. If /proc lists none, assume the mounted root group.
  std::map<std::string, fs::path> groups{{"", "/"}, {"cpu", "/"}, {"memory", "/"}};
  std::ifstream file(root / "proc/self/cgroup");
  for (std::string line;
       std::getline(file, line);) {  // "4:cpu,cpuacct:/path"; version 2: "0::/path"
    const std::size_t first = line.find(':');
    const std::size_t second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = line.substr(first + 1, second - first - 1);
    const fs::path group = line.substr(second + 1);
    if (controllers.empty()) groups[""] = group;
    for (const std::string& controller : split(controllers, ',')) groups[controller] = group;
  }
  for (const Mount& mount : mounts(root)) {
    Levels& levels = mount.controller.empty()    ? unified_
                     : mount.controller == "cpu" ? cpu_
                                                 : memory_;
    add_levels(mount, groups.at(mount.controller), levels);
  }
}

std::optional<double> Cgroup::processors() const {
  std::optional<double> smallest;
  for (const Levels* levels : {&unified_, &cpu_}) {
    for (const fs::path& group : *levels) smallest = least(smallest, quota(group));
  }
  return smallest;
}

std::optional<std::uint64_t> Cgroup::memory_limit() const {
  std::optional<std::uint64_t> smallest;
  for (const Levels* levels : {&unified_, &memory_}) {
    for (const fs::path& group : *levels) smallest = least(smallest, limit(group));
  }
  return smallest;
}

std::optional<double> Cgroup::memory_percent() const {
  std::optional<double> fullest;
  for (const Levels* levels : {&unified_, &memory_}) {
    std::optional<std::uint64_t> within;  // a group uses at least as much as its children
    for (const fs::path& group : *levels) {
      if (const auto own = used(group)) within = own;
      const auto most = limit(group);
      if (!within || !most || *most == 0) continue;
      const double percent = 100 * static_cast<double>(*within) / static_cast<double>(*most);
      fullest = std::max(fullest.value_or(0), std::min(percent, 100.0));
    }
  }
  return fullest;
}

std::uint32_t detail::count_processors(
    const std::function<bool(std::size_t bytes, void* mask)>& read) {
  constexpr std::size_t kMaxMaskWords = 1 << 14;  // enough for a million processors
  for (std::size_t words = 16; words <= kMaxMaskWords; words *= 2) {
    std::vector<unsigned long> mask(words);
    if (!read(words * sizeof mask[0], mask.data())) continue;
    std::uint32_t count = 0;
    for (const unsigned long word : mask) count += static_cast<std::uint32_t>(std::popcount(word));
    return count;
  }
  return 0;
}

std::uint32_t usable_processors(const Cgroup& cgroup) {
  double processors = detail::count_processors([](std::size_t bytes, void* mask) {
    return sched_getaffinity(0, bytes, static_cast<cpu_set_t*>(mask)) == 0;
  });
  if (const auto quota = cgroup.processors()) processors = std::min(processors, std::ceil(*quota));
  return static_cast<std::uint32_t>(std::max(processors, 1.0));
}

}  // namespace vcp
