// SPDX-License-Identifier: Apache-2.0
// Fuzzes Slurm's variables and squeue's times: a limit that is read is never zero or negative.
#include "machine/slurm.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <sstream>
#include <string>

#include "vcp/base/check.hpp"
#include "vcp/base/text/slurm_time.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace slurm = vcp::node::slurm;
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (const auto time = vcp::parse_slurm_time(text)) VCP_CHECK(time->count() >= 0);
  std::istringstream lines(text);  // Each variable that is asked for gets the next line.
  std::map<std::string, std::string> values;
  const slurm::Share share = slurm::read_share([&](const char* name) {
    std::getline(lines, values[name]);
    return values[name].c_str();
  });
  VCP_CHECK(share.processes > 0 && share.processors != 0U && share.memory_mb != 0U);
  return 0;
}
