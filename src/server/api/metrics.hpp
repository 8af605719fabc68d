// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>

#include "assembly/assembly.hpp"
#include "rest/witnessing.hpp"
#include "vcp/http/server.hpp"

namespace vcp::rest {

/// The server's Prometheus metrics. Thread-safe.
class Metrics {
 public:
  explicit Metrics(std::string_view version);
  ~Metrics();

  /// Records a finished request. Called by http::Server.
  void observe(const http::Observation& request);

  /// Returns the callbacks through which the coordinator reports its measurements.
  [[nodiscard]] server::Observer observer();

  /// Renders all metrics in Prometheus text format, after updating the gauges from the arguments.
  [[nodiscard]] std::string render(const server::Assembly& parts, std::size_t connections,
                                   std::span<const WitnessStatus> witnesses) const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace vcp::rest
