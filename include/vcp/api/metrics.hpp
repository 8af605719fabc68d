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

/// The server's Prometheus metrics. Thread-safe.
class Metrics {
 public:
  explicit Metrics(std::string_view version);
  ~Metrics();

  /// Records a finished request. Called by http::Server.
  void observe(const http::Observation& request);

  /// Returns the callbacks through which the coordinator reports its measurements.
  [[nodiscard]] coordinator::Observer observer();

  /// Renders all metrics in Prometheus text format, after updating the gauges from the arguments.
  [[nodiscard]] std::string render(coordinator::Coordinator& coordinator,
                                   const coordinator::FlJobs& fl_jobs, std::size_t connections,
                                   std::span<const WitnessStatus> witnesses) const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace vcp::api
