// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "assembly/assembly.hpp"
#include "content/routes/compressed_modules.hpp"
#include "invitations/routes/download_slots.hpp"
#include "invitations/routes/node_programs.hpp"
#include "nodes/routes/rankings.hpp"
#include "rest/shared_measurement.hpp"
#include "rest/state.hpp"
#include "vcp/http/route.hpp"

namespace vcp::rest {

/// The REST API: parses requests, calls the coordinator and renders responses. Must outlive the
/// coroutines of its requests.
class Api {
 public:
  struct Options {
    Process process;
    server::Backups& backups;
    Witnessing witnessing;
    std::function<std::string()> metrics;
    /// The folder with the programs for invited machines; if empty, that of the running program.
    std::filesystem::path node_programs;
  };

  Api(server::Assembly& parts, const Options& options);

  /// Returns the routes of all endpoints and of the web page.
  [[nodiscard]] const std::vector<http::Route>& routes() const { return routes_; }

 private:
  [[nodiscard]] States make_states(server::Assembly& parts, const Options& options);

  ModuleInfoCache modules_;
  InFlightKeys keys_;
  CompressedModules compressed_;
  NodeRankings rankings_;
  NodePrograms node_programs_;
  DownloadSlots downloads_;
  SharedMeasurement<WaitingCounts> waiting_;
  SharedMeasurement<std::string> demand_text_;
  States states_;
  std::vector<http::Route> routes_;
};

}  // namespace vcp::rest
