// SPDX-License-Identifier: Apache-2.0
#include "vcp/wasm/process_limits.hpp"

#include <fmt/format.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <fstream>
#include <string_view>
#include <system_error>
#include <utility>

namespace vcp::wasm {
namespace {

struct ResourceName {
  decltype(RLIMIT_AS) id;
  std::string_view what;
  std::uint64_t divisor;
  std::string_view unit;
  std::string_view settings;
};

/// Indexed by Resource.
constexpr std::array kResourceNames{
    ResourceName{RLIMIT_AS, "address space", 1'024, " KiB", "ulimit -v, LimitAS="},
    ResourceName{RLIMIT_DATA, "data", 1'024, " KiB", "ulimit -d, LimitDATA="},
    ResourceName{RLIMIT_STACK, "the stack", 1'024, " KiB", "ulimit -s, LimitSTACK="},
    ResourceName{RLIMIT_FSIZE, "file size", 1, " bytes", "ulimit -f, LimitFSIZE="},
    ResourceName{RLIMIT_NOFILE, "open files", 1, "", "ulimit -n, LimitNOFILE="},
    ResourceName{RLIMIT_NPROC, "processes and threads", 1, "", "ulimit -u, LimitNPROC="},
    ResourceName{RLIMIT_CPU, "processor time", 1, " s", "ulimit -t, LimitCPU="},
};

}  // namespace

std::optional<std::uint64_t> limit_on(Resource resource) {
  rlimit limit{};
  if (getrlimit(kResourceNames[std::to_underlying(resource)].id, &limit) != 0 ||
      limit.rlim_cur == RLIM_INFINITY) {
    return std::nullopt;
  }
  return limit.rlim_cur;
}

std::string describe_limits(std::initializer_list<Resource> resources) {
  std::string text;
  for (const Resource resource : resources) {
    const auto limit = limit_on(resource);
    if (!limit) continue;
    const ResourceName& name = kResourceNames[std::to_underlying(resource)];
    text += fmt::format("; the limit on {} is {}{} ({})", name.what, *limit / name.divisor,
                        name.unit, name.settings);
  }
  return text;
}

std::string with_limit_hint(std::string message) {
  const auto is_named = [&](const ResourceName& name) { return message.contains(name.settings); };
  if (std::ranges::any_of(kResourceNames, is_named)) return message;
  const auto quotes = [&message](int error) {
    return message.contains(std::generic_category().message(error));
  };
  if (quotes(EMFILE)) return message + describe_limits({Resource::open_files});
  if (quotes(EFBIG)) return message + describe_limits({Resource::file_size});
  if (quotes(ENOMEM) || message.contains("bad_alloc")) {
    return message + describe_limits({Resource::address_space, Resource::data});
  }
  if (quotes(EAGAIN)) {  // Thread creation also fails this way if the stack does not fit.
    return message +
           describe_limits({Resource::processes, Resource::address_space, Resource::data}) +
           "; a control group can limit threads too (TasksMax=, --pids-limit)";
  }
  return message;
}

std::optional<std::uint64_t> spare_memory_bytes() {
  if (!limit_on(Resource::address_space) && !limit_on(Resource::data)) return std::nullopt;
  // The fields, in pages: size, resident, shared, text, 0, data. They stay 0 if /proc is hidden.
  std::array<std::uint64_t, 6> pages{};
  std::ifstream statm("/proc/self/statm");
  for (std::uint64_t& count : pages) statm >> count;
  const auto page_bytes = static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  std::optional<std::uint64_t> spare;
  for (const auto& [resource, used] : {std::pair(Resource::address_space, pages.front()),
                                       std::pair(Resource::data, pages.back())}) {
    if (const auto limit = limit_on(resource)) {
      spare = std::min(spare.value_or(UINT64_MAX), *limit - std::min(*limit, used * page_bytes));
    }
  }
  return spare;
}

}  // namespace vcp::wasm
