// SPDX-License-Identifier: Apache-2.0
// Whatever squeue, sbatch and scontrol print, a job has a state and a processor.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "launch/slurm_jobs.hpp"
#include "launch/slurm_limits.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  static_cast<void>(vcp::cli::parse_sbatch(text));
  const std::string option(text.substr(0, text.find('\n')));
  static_cast<void>(vcp::cli::find_job_limits({option}, text, text));
  const auto jobs = vcp::cli::parse_squeue(text);
  if (!jobs) return 0;
  for (const vcp::cli::SlurmJob& job : *jobs) {
    if (job.state.empty() || job.processors == 0) std::abort();
  }
  return 0;
}
