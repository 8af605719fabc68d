// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <utility>

#include "api/api.hpp"
#include "idempotency.hpp"
#include "invitations/routes/download_slots.hpp"
#include "invitations/routes/node_programs.hpp"
#include "module_info_cache.hpp"

namespace vcp::rest {

/// The services and caches that all handlers share.
struct State {
  explicit State(Services given)
      : services(std::move(given)), node_programs(services.node_programs) {}

  Services services;
  const Time started_at = services.coordinator.clock().now();
  ModuleInfoCache modules;
  InFlightKeys keys;
  NodePrograms node_programs;
  DownloadSlots downloads;
  std::string openapi;
  std::string docs;

  [[nodiscard]] server::Coordinator& coordinator() { return services.coordinator; }
  [[nodiscard]] const server::Views& views() { return coordinator().views(); }
  [[nodiscard]] Time now() { return services.coordinator.clock().now(); }
};

}  // namespace vcp::rest
