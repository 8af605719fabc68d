// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "api/responses.hpp"
#include "api/session.hpp"

namespace vcp::cli {

/// A request to run the suspect tasks of a stage again, and to replace their results.
struct RepairRequest {
  StageId stage;
  bool dependents = false;  ///< whether to go on with the stages that read its files

  /// Returns the command to advise. It always covers the later stages, because a client cannot tell
  /// whether there are any, and they would keep what they computed from a wrong result.
  [[nodiscard]] std::string command() const;

  /// Returns the command that makes just this request.
  [[nodiscard]] std::string exact_command() const;
};

struct FinishedRepair {
  RepairReport report;
  std::string response;  ///< the coordinator's last one
};

/// Runs a repair to its end, even across restarts of the coordinator. Says on standard error what
/// it waits for, and what has become of each stage.
[[nodiscard]] Result<FinishedRepair> run_repair(Session& session, const RepairRequest& request,
                                                const std::string& body = R"({"suspect":true})");

/// Returns the count of unfinished repairs, with the reason why the newest one waits.
[[nodiscard]] std::string describe_unfinished_repairs(Session& session, std::uint64_t count);

}  // namespace vcp::cli
