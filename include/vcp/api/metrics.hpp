// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>

#include "vcp/api/witnessing.hpp"
#include "vcp/coordinator/coordinator.hpp"
#include "vcp/coordinator/fl_jobs.hpp"
#include "vcp/http/server.hpp"

namespace vcp::api {

/// Counts and measures for Prometheus. Thread-safe.
class Metrics {
 public:
  explicit Metrics(std::string_view version);
  ~Metrics();

  /// For http::Server.
  void observe(const http::Observation& request);

  /// For coordinator::Coordinator.
  [[nodiscard]] coordinator::Observer observer();

  /// All metrics in text format, including current values from `coordinator` and the server.
  [[nodiscard]] std::string render(coordinator::Coordinator& coordinator,
                                   const coordinator::FlJobs& fl_jobs, std::size_t connections,
                                   std::span<const WitnessStatus> witnesses) const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace vcp::api
