// SPDX-License-Identifier: Apache-2.0
// Fuzzes the details of failures: any text can be read, and no quoted text becomes a cause.
#include <cstddef>
#include <cstdint>
#include <string>

#include "vcp/base/check.hpp"
#include "vcp/base/text/released_words.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using vcp::RunStatus;
  const std::string text(reinterpret_cast<const char*>(data), size);
  VCP_CHECK(failure_causes(RunStatus::exit_code, text).size() <= 3);
  const std::string trap = "trap in function 1 (" + text + ") at byte 9";
  VCP_CHECK(failure_causes(RunStatus::trap, trap).empty());
  return 0;
}
