// SPDX-License-Identifier: Apache-2.0
#include "systemd.hpp"

#include <cstdint>

#if VCP_WITH_SYSTEMD
#include <systemd/sd-daemon.h>
#endif

namespace vcp::systemd {

void notify([[maybe_unused]] const std::string& state) {
#if VCP_WITH_SYSTEMD
  ::sd_notify(0, state.c_str());
#endif
}

std::chrono::microseconds watchdog_timeout() {
  std::uint64_t microseconds = 0;
#if VCP_WITH_SYSTEMD
  ::sd_watchdog_enabled(0, &microseconds);
#endif
  return std::chrono::microseconds(microseconds);
}

}  // namespace vcp::systemd
