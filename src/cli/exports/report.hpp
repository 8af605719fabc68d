// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/exit.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"
#include "vcp/log/receipt_check.hpp"

namespace vcp::cli::exports {

enum class Kind : std::uint8_t { note, gap, difference };

struct Finding {
  Kind kind;
  std::string subject;  ///< a file of the folder, or a task
  std::string detail;
};

/// Returns what a finding calls a task.
[[nodiscard]] inline std::string subject_of(const auto& row) {
  return row.name + " (task " + row.task_id + ")";
}

/// An input that no receipt links to a source.
struct AuthorsInput {
  std::uint64_t size = 0;
  std::string equal_to = {};  ///< a task that wrote the same bytes before any of its readers ended
};

/// The outcome of checking a folder, including what was not checked.
struct Report {
  Digest hash;
  bool is_expected = false;  ///< whether the user named this hash
  std::size_t tasks = 0;
  std::size_t intact = 0;               ///< tasks with all the files that they need
  std::optional<std::size_t> logged;    ///< unset without a key
  std::optional<std::size_t> replayed;  ///< tasks with an equal result; unset without a replay
  std::size_t outside_sample = 0;
  log::WeakestLink weakest;
  std::size_t matched_inputs = 0;
  std::map<std::pair<std::string, Digest>, AuthorsInput> authors_inputs;
  std::optional<std::size_t> in_doubt;  ///< rows that the index marks; unset if it is not intact
  std::vector<Finding> findings;

  void add(Kind kind, std::string subject, std::string detail) {
    findings.push_back({kind, std::move(subject), std::move(detail)});
  }

  /// Adds the error about a file: a gap if it is missing or unreadable, and otherwise a difference.
  void add(std::string file, const Error& error) {
    const bool is_gap = error.code == Code::not_found || error.code == Code::io;
    add(is_gap ? Kind::gap : Kind::difference, std::move(file), error.message);
  }
};

/// Returns one line for each finding, the gravest last.
[[nodiscard]] std::string render_findings(const std::vector<Finding>& findings);

[[nodiscard]] Exit exit_after(const std::vector<Finding>& findings);

/// Prints the report to standard output, and returns the exit code that its findings call for.
[[nodiscard]] Result<Exit> print_report(const Report& report, bool as_json);

}  // namespace vcp::cli::exports
