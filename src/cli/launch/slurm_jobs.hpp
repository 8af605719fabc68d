// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"

/// Reads what Slurm's commands print.
namespace vcp::cli {

/// A job as `squeue` lists it.
struct SlurmJob {
  enum class Stage : std::uint8_t {
    queued,
    running,
    suspended,  ///< It runs nothing until Slurm resumes it, which may take hours.
    ending,     ///< Its node has exited, and Slurm is cleaning up.
    over,       ///< It completed, or someone else ended it.
    timed_out,  ///< Slurm ended it at its time limit.
    failed,
  };

  std::uint64_t id = 0;
  Stage stage = Stage::queued;
  std::string state = {};  ///< Slurm's name for the stage, such as OUT_OF_MEMORY.
  std::uint64_t processors = 1;
  std::string reason = {};  ///< Why it is queued.

  [[nodiscard]] bool has_ended() const {
    return stage == Stage::over || stage == Stage::timed_out || stage == Stage::failed;
  }
};

inline constexpr std::string_view kSqueueFormat = "%A|%T|%C|%r";

/// Parses lines in kSqueueFormat. Fails with `malformed` for any other line, because a job that was
/// overlooked would be submitted again.
[[nodiscard]] Result<std::vector<SlurmJob>> parse_squeue(std::string_view text);

/// Returns the job's id from the output of `sbatch --parsable`.
[[nodiscard]] Result<std::uint64_t> parse_sbatch(std::string_view text);

}  // namespace vcp::cli
