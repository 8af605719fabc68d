// SPDX-License-Identifier: Apache-2.0
#include "process_metrics.hpp"

#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <ctime>
#include <fstream>
#include <optional>

#include "system/routes/gauge_text.hpp"

namespace vcp::rest {

namespace {

/// The kernel's own figure counts from the boot time, which moves when the clock is set. Alerts
/// would take that for a restart.
const std::time_t kProcessStart = std::time(nullptr);

std::optional<double> count_directory_entries(const char* directory) {
  std::error_code error;
  double count = 0;
  std::filesystem::directory_iterator entry(directory, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) ++count;
  return error ? std::nullopt : std::optional(count);
}

std::optional<double> count_open_descriptors() {
  // Linux 6.2 and later give the number as the size, which saves a visit to each connection.
  struct stat status = {};
  if (::stat("/proc/self/fd", &status) == 0 && status.st_size > 0) {
    return static_cast<double>(status.st_size);
  }
  return count_directory_entries("/proc/self/fd");
}

std::optional<double> soft_limit_of(int resource) {
  rlimit limit = {};
  if (::getrlimit(resource, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) return std::nullopt;
  return static_cast<double>(limit.rlim_cur);
}

}  // namespace

std::string process_metrics() {
  std::string text = fmt::format(
      "# HELP process_cpu_seconds_total User and system processor time\n"
      "# TYPE process_cpu_seconds_total counter\n"
      "process_cpu_seconds_total {}\n",
      static_cast<double>(std::clock()) / CLOCKS_PER_SEC);
  const auto add = [&text](const char* name, const char* help, std::optional<double> value) {
    if (value) text += gauge_text(name, help, *value);
  };
  add("process_start_time_seconds", "Unix time at which the process started",
      static_cast<double>(kProcessStart));
  add("process_open_fds", "Open file descriptors", count_open_descriptors());
  add("process_max_fds", "The limit on open file descriptors", soft_limit_of(RLIMIT_NOFILE));
  add("process_threads", "Threads of the process", count_directory_entries("/proc/self/task"));
  add("process_virtual_memory_max_bytes", "The limit on virtual memory", soft_limit_of(RLIMIT_AS));
  double virtual_pages = 0;
  double resident_pages = 0;
  if (std::ifstream("/proc/self/statm") >> virtual_pages >> resident_pages) {
    const auto page_bytes = static_cast<double>(::sysconf(_SC_PAGESIZE));
    add("process_virtual_memory_bytes", "Virtual memory", virtual_pages * page_bytes);
    add("process_resident_memory_bytes", "Resident memory", resident_pages * page_bytes);
  }
  return text;
}

std::string disk_metrics(const std::filesystem::path& directory) {
  std::error_code error;
  const std::filesystem::space_info disk = std::filesystem::space(directory, error);
  if (error) return {};
  return gauge_text("vcp_disk_free_bytes", "Space left on the file system of the data directory",
                    static_cast<double>(disk.available)) +
         gauge_text("vcp_disk_size_bytes", "Size of the file system of the data directory",
                    static_cast<double>(disk.capacity));
}

}  // namespace vcp::rest
