// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "recorder.hpp"
#include "threshold.hpp"

/// Decides whether a run has passed. The exit code and all reports follow from these functions.
namespace vcp::load {

enum class Exit : std::uint8_t { passed = 0, failed = 1, usage = 2, threshold_missed = 3 };

/// A run and its measurements.
struct Run {
  std::string scenario = {};
  std::string server = {};
  std::vector<Threshold> thresholds = {};
  std::vector<Recorder> recorders = {};    ///< one for each kind of request
  std::vector<std::string> errors = {};    ///< the reasons why the run is incomplete
  std::chrono::duration<double> cpu = {};  ///< the processor time for sending the load
};

/// A threshold, applied to one kind of request.
struct Comparison {
  std::string request;
  Threshold threshold;
  std::optional<double> figure;

  [[nodiscard]] bool passed() const { return threshold.admits(figure); }

  /// Returns a text such as "submit: --max-p99 50 ms, measured 72.1 ms".
  [[nodiscard]] std::string describe() const;
};

[[nodiscard]] std::vector<Comparison> comparisons(const Run& run);

/// Returns whether some of these requests succeeded, and none failed unless a threshold judges
/// that.
[[nodiscard]] bool has_succeeded(const Run& run, const Recorder& recorder);

[[nodiscard]] Exit verdict(const Run& run);

}  // namespace vcp::load
