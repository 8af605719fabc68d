// SPDX-License-Identifier: Apache-2.0
#include "written_pages.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <utility>

#include "host/descriptor.hpp"

namespace vcp::wasm {
namespace {

using PageRuns = std::vector<std::span<std::uint8_t>>;

// The bits of an entry; see proc_pid_pagemap(5).
constexpr std::uint64_t kPagePresent = std::uint64_t{1} << 63;
constexpr std::uint64_t kPageSwapped = std::uint64_t{1} << 62;
constexpr std::uint64_t kPageOfFile = std::uint64_t{1} << 61;

/// Finds the pages that have their own copy, which the first write to a page creates.
std::optional<PageRuns> read_page_map(std::span<std::uint8_t> range) {
  const std::size_t page = system_page_bytes();
  std::vector<std::uint64_t> entries(range.size() / page);
  const std::size_t bytes = std::span(entries).size_bytes();
  const auto first = reinterpret_cast<std::uintptr_t>(range.data()) / page * sizeof(std::uint64_t);
  // The file is opened each time, because after a fork it would still describe the parent.
  const Descriptor file(open("/proc/self/pagemap", O_RDONLY | O_CLOEXEC));
  if (std::cmp_not_equal(pread(file.get(), entries.data(), bytes, static_cast<off_t>(first)),
                         bytes)) {
    return std::nullopt;
  }
  PageRuns runs;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const bool is_copy = (entries[i] & (kPagePresent | kPageOfFile)) == kPagePresent;
    if (!is_copy && (entries[i] & kPageSwapped) == 0) continue;
    std::uint8_t* start = range.data() + i * page;
    if (runs.empty() || runs.back().data() + runs.back().size() != start)
      runs.emplace_back(start, 0);
    runs.back() = {runs.back().data(), runs.back().size() + page};
  }
  return runs;
}

/// Writes one page of a file's private mapping and checks that exactly this page is reported. An
/// emulator may pass on a map of other addresses, or an empty one.
bool page_map_is_reliable() {
  const std::size_t page = system_page_bytes();
  const std::size_t bytes = 3 * page;
  const Descriptor file(memfd_create("vcp-page-probe", MFD_CLOEXEC));
  if (ftruncate(file.get(), static_cast<off_t>(bytes)) != 0) return false;
  void* mapped = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE, file.get(), 0);
  if (mapped == MAP_FAILED) return false;
  const std::span range(static_cast<std::uint8_t*>(mapped), bytes);
  volatile std::uint8_t* probe = range.data();
  probe[page] = probe[0];
  const auto runs = read_page_map(range);
  const bool is_exact = runs && runs->size() == 1 && runs->front().data() == &range[page] &&
                        runs->front().size() == page;
  munmap(mapped, bytes);
  return is_exact;
}

}  // namespace

std::size_t system_page_bytes() { return static_cast<std::size_t>(sysconf(_SC_PAGESIZE)); }

std::optional<PageRuns> written_pages(std::span<std::uint8_t> range) {
  static const bool is_reliable = page_map_is_reliable();
  return is_reliable ? read_page_map(range) : std::nullopt;
}

}  // namespace vcp::wasm
