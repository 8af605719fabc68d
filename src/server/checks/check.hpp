// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "state/tasks/doubt_cache.hpp"
#include "vcp/base/description.hpp"
#include "vcp/model/task.hpp"
#include "vcp/store/backend.hpp"

/// A *check* makes the coordinator run the completed rows of a stage again. A task outside a set is
/// a stage with one row. Each stage has at most one check on record.
namespace vcp::server {

/// The most rows that one owner's checks may have drawn, and those of all owners.
inline constexpr std::uint32_t kMaxCheckedRows = 100'000;
inline constexpr std::uint32_t kMaxCheckedRowsOfAll = 1'000'000;

struct CheckOptions {
  std::optional<std::uint32_t> sample = {};
  std::optional<std::vector<std::uint32_t>> indexes = {};  ///< Sorted.
  std::optional<std::string> node = {};

  friend bool operator==(const CheckOptions&, const CheckOptions&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<CheckOptions> auto& r) {
  visit(r.sample, {.name = "sample",
                   .help = "Run only this many of the rows, drawn at random.",
                   .least = 1,
                   .greatest = kMaxCheckedRows,
                   .empty = Empty::left_out});
  visit(r.indexes, {.name = "indexes",
                    .help = "Only these rows.",
                    .greatest = 999'999,
                    .count = 10'000,
                    .empty = Empty::left_out});
  visit(r.node, {.name = "node_id",
                 .help = "Only the rows that a node of this name has answered.",
                 .least = 1,
                 .greatest = 256,
                 .text = Text::one_line,
                 .empty = Empty::left_out});
}

/// Returns the index of a row, or nothing for a task or a run that is a stage by itself.
[[nodiscard]] std::optional<std::uint32_t> row_index_of(const model::Task& row);

/// A row that is not known to be right.
struct CheckFinding {
  TaskId task = {};
  std::optional<std::uint32_t> index = {};
  model::CheckOutcome outcome = model::CheckOutcome::not_compared;
  std::vector<std::string> nodes = {};
  std::string detail = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<CheckFinding> auto& r) {
  visit(r.task, {.name = "task_id", .schema = "TaskId"});
  visit(r.index, {.name = "index", .empty = Empty::left_out});
  visit(r.outcome, {.name = "outcome"});
  visit(r.nodes, {.name = "nodes", .help = "The nodes that this check has caught for it."});
  visit(r.detail, {.name = "detail"});
}

struct CheckCounts {
  std::uint32_t rows = 0;
  std::uint32_t not_completed = 0;
  std::uint32_t not_ended = 0;
  std::uint32_t known_right = 0;
  std::uint32_t known_wrong = 0;
  std::uint32_t drawn = 0;
  std::uint32_t right = 0;
  std::uint32_t wrong = 0;
  std::uint32_t not_compared = 0;

  /// Returns the number of rows from which the check has drawn.
  [[nodiscard]] std::uint32_t unknown() const { return rows - known_right - known_wrong; }
  [[nodiscard]] std::uint32_t done() const { return right + wrong + not_compared; }
};

template <class Visitor>
void describe(Visitor& visit, Is<CheckCounts> auto& r) {
  visit(r.rows,
        {.name = "rows", .help = "The completed rows that `indexes` and `node_id` select."});
  visit(r.not_completed,
        {.name = "not_completed", .help = "The rows that had no completed result to check."});
  visit(r.not_ended, {.name = "not_ended", .help = "Of these, the rows that had not ended yet."});
  visit(r.known_right, {.name = "known_right",
                        .help = "Of `rows`, those that the coordinator had confirmed before."});
  visit(r.known_wrong, {.name = "known_wrong", .help = "Those that it had found wrong before."});
  visit(r.drawn, {.name = "drawn", .help = "Those of the others that this check runs."});
  visit(r.right, {.name = "right"});
  visit(r.wrong, {.name = "wrong"});
  visit(r.not_compared,
        {.name = "not_compared", .help = "Runs that could not finish or be compared."});
}

enum class CheckStatus : std::uint8_t { running, finished, cancelled };
[[nodiscard]] std::span<const std::string_view> names_of(CheckStatus);

struct Check {
  static constexpr std::size_t kMaxFindings = 100;
  static constexpr std::size_t kMaxSources = 100;

  Stage stage = {};
  std::string owner = {};
  CheckOptions options = {};
  CheckStatus status = CheckStatus::running;
  Time created_at = {};
  std::optional<Time> ended_at = {};
  CheckCounts counts = {};
  std::vector<CheckFinding> findings = {};
  std::vector<Stage> sources = {};
  std::uint32_t begun = 0;                     ///< How many of the drawn rows it has begun to run.
  std::vector<std::uint32_t> unfinished = {};  ///< The positions of those that have no outcome.

  /// Keeps a finding if there is room, for which a wrong row displaces one that was not compared.
  void add(CheckFinding finding);
};

template <class Visitor>
void describe(Visitor& visit, Is<Check> auto& r) {
  visit(r.stage, r.owner, r.options, r.status, r.created_at, r.ended_at, r.counts, r.findings,
        r.sources, r.begun, r.unfinished);
}

/// The keys in Table::meta are these prefixes and a stage's id. The drawn rows have a key of their
/// own, which is written only once, and exists while the check is running.
inline constexpr std::string_view kCheckKeys = "check/";
inline constexpr std::string_view kCheckedRowsKeys = "checked_rows/";
inline constexpr std::string_view kCheckedRowsKeysEnd = "checked_rows0";

struct CheckedRows {
  model::WorkId stage = {};
  std::vector<TaskId> rows = {};
};

template <class Visitor>
void describe(Visitor& visit, Is<CheckedRows> auto& r) {
  visit(r.stage, r.rows);
}

[[nodiscard]] std::string check_key(const model::WorkId& stage);
[[nodiscard]] std::string checked_rows_key(const model::WorkId& stage);

[[nodiscard]] std::string encode(const Check& check);
[[nodiscard]] std::string encode(const CheckedRows& rows);
[[nodiscard]] Result<Check> decode_check(std::string_view bytes);
[[nodiscard]] Result<CheckedRows> decode_checked_rows(std::string_view bytes);

/// Returns the stored check of a stage. Fails with `not_found` if it has none.
[[nodiscard]] Result<Check> read_check(const store::Backend& backend, const model::WorkId& stage);

}  // namespace vcp::server
