// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "cleanup.hpp"
#include "target.hpp"
#include "verdict.hpp"

namespace vcp::load {

/// The amount of load.
struct Volume {
  std::optional<std::uint64_t> count = {};
  std::optional<double> seconds = {};
  std::optional<double> rate = {};  ///< a second: an open loop
  std::optional<std::size_t> connections = {};

  /// Fills in the defaults. Their count and time apply only if this has neither.
  [[nodiscard]] Volume or_else(const Volume& defaults) const;
};

/// The requests that a scenario sends, and the responses that it expects.
struct Workload {
  Volume volume;
  std::string path;  ///< for `post`, like the next two
  std::string body;
  unsigned status = 200;
  std::string text;  ///< a part of each response to `post` or `health`
  std::string task;  ///< from task_template(); if empty, a task that does nothing
  std::optional<Digest> output;
  bool checks_results = false;
  bool cleans_up = false;
};

/// The inputs and outputs of a scenario. The outputs are valid even after an error.
struct Trial {
  Target& target;
  const Workload& workload;
  Footprint& footprint;
  Run& run;
};

/// A kind of load.
struct Scenario {
  enum class Tasks : std::uint8_t { none, submitted, checked };

  std::string_view name;
  std::string_view help;
  Volume defaults;
  Tasks tasks;
  /// Fails if the run cannot begin or end. Failures of single requests are in the recorders.
  Result<> (*run)(const Trial& trial);
};

[[nodiscard]] std::span<const Scenario> scenarios();

}  // namespace vcp::load
