// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/responses.hpp"
#include "claims.hpp"
#include "folder_writer.hpp"
#include "receipts/trust.hpp"

/// Finds the tasks of an export, and saves their receipts.
namespace vcp::cli::exports {

/// One session for each thread.
using Sessions = std::vector<std::unique_ptr<Session>>;

struct Selection {
  std::vector<std::string> ids;  ///< the full ids of tasks and sets
  std::vector<std::string> tags;
  TrustArguments trust;
};

struct Row {
  std::string task_id;
  std::string status;  ///< empty if the coordinator no longer has the task
  std::string task_name;
  std::string set_id;
  std::uint64_t set_index = 0;
  std::string suffix;  ///< distinguishes an earlier segment or attempt from its row's last one
  std::string failure;
  Members<std::string> labels;
  std::string reused_from;
  bool is_doubtful = false;

  std::optional<Claims> claims;  ///< set if the task has completed
  Digest evidence_hash;
  std::string continues;  ///< the previous segment, if the export has its receipt

  // These are set by `name_rows`.
  std::string name;
  std::string set_name;
  std::uint64_t rows_in_set = 0;
};

/// The rows of an export, by the ids of their tasks.
using Rows = std::map<std::string, Row>;

/// Returns the selected tasks and all that they read from or continue.
[[nodiscard]] Result<Rows> select_rows(const Sessions& sessions, const Selection& selection,
                                       FolderWriter& writer);

}  // namespace vcp::cli::exports
