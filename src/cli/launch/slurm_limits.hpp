// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace vcp::cli {

/// The limits that a job would have. Anything that is unlimited or unknown has no value.
struct JobLimits {
  std::string partition = {};  ///< the one that allows the most time, if there are several
  std::optional<std::chrono::seconds> time = {};
  std::optional<std::uint64_t> memory_mb = {};
};

/// Works out the limits from sbatch's options, and from the output of `scontrol --oneliner show
/// partition` and `scontrol show config`, which may be empty.
[[nodiscard]] JobLimits find_job_limits(const std::vector<std::string>& options,
                                        std::string_view partitions, std::string_view config);

}  // namespace vcp::cli
