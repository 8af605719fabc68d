// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <vector>

namespace vcp {

/// The resource limits that control groups, including a container's, impose on this process.
/// Supports cgroup v1, v2 or both, nested to any depth.
class Cgroup {
 public:
  /// `root` is prepended to every path, for tests.
  explicit Cgroup(const std::filesystem::path& root = "/");

  /// Returns the smallest CPU quota in processors, or nullopt if there is none.
  [[nodiscard]] std::optional<double> processors() const;

  /// Returns the smallest memory limit in bytes, or nullopt if there is none.
  [[nodiscard]] std::optional<std::uint64_t> memory_limit() const;

  /// Returns memory usage as a percentage of the limit that is closest to being reached. Memory
  /// that the kernel can reclaim immediately, such as the page cache, does not count.
  [[nodiscard]] std::optional<double> memory_percent() const;

 private:
  /// The process's own group, followed by its ancestors.
  using Levels = std::vector<std::filesystem::path>;

  Levels unified_;
  Levels memory_;
  Levels cpu_;
};

/// Returns the number of processors that this process can use concurrently: the size of its
/// affinity mask, capped by its CPU quota (rounded up).
[[nodiscard]] std::uint32_t usable_processors(const Cgroup& cgroup = Cgroup());

namespace detail {

/// Counts the processors in an affinity mask. `read(bytes, mask)` fills the mask, or returns false
/// if the buffer is too small. Returns 0 if no buffer is large enough.
[[nodiscard]] std::uint32_t count_processors(
    const std::function<bool(std::size_t bytes, void* mask)>& read);

}  // namespace detail

}  // namespace vcp
