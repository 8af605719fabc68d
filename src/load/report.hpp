// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "verdict.hpp"

namespace vcp::load {

/// Returns a paragraph for each kind of request, and a line for each threshold.
[[nodiscard]] std::string to_text(const Run& run);

/// Returns a sentence about each outage that these requests have met.
[[nodiscard]] std::vector<std::string> describe_outages(const Recorder& recorder);

/// Returns all figures. docs/reference/operating/load-reports.md names the members.
[[nodiscard]] std::string to_json(const Run& run);

/// Returns JUnit XML, with a test case for the run, each kind of request and each threshold.
[[nodiscard]] std::string to_junit(const Run& run);

}  // namespace vcp::load
