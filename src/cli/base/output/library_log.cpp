// SPDX-License-Identifier: Apache-2.0
#include "library_log.hpp"

#include <spdlog/sinks/stdout_sinks.h>

#include "vcp/base/logging.hpp"

namespace vcp::cli {

void print_library_warnings() {
  if (spdlog::get("vcp") != nullptr) return;
  spdlog::set_default_logger(spdlog::stderr_logger_mt("vcp"));
  spdlog::set_pattern("vcp: %l: %v");
  spdlog::set_level(spdlog::level::warn);
}

}  // namespace vcp::cli
