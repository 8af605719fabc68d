// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "session.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/try.hpp"

/// The parts of the server's responses that vcp acts on, named as in the API. A member that is
/// absent or null keeps its default, and unknown members are ignored, so that older and newer
/// servers work too.
namespace vcp::cli {

/// The members of a JSON object, in order.
template <class Value>
using Members = std::vector<std::pair<std::string, Value>>;

struct TaskResultInfo {
  struct File {
    std::string path;
    std::string sha256;
    std::optional<std::uint64_t> size;
  };
  struct LogCut {
    std::uint64_t offset = 0;
    std::uint64_t omitted_bytes = 0;
  };

  std::optional<std::string> output;  ///< in base64
  std::string log;
  bool log_truncated = false;
  LogCut log_cut;
  std::int64_t exit_code = 0;
  std::string files_sha256;
  std::vector<File> files;
};

struct TaskInfo {
  struct Answer {
    std::uint64_t rank = 0;
    std::string judgement;
  };
  struct Failure {
    std::string reason;
    std::string detail;
  };

  std::string task_id;
  std::string status;
  std::string proof_id;
  std::string set_id;
  std::string run_progress;
  std::string next_segment;
  std::string retry_id;  ///< only if the task is suspect
  bool is_suspect = false;
  std::uint64_t set_index = 0;
  std::optional<std::uint64_t> segments;
  std::optional<std::uint64_t> segment_index;  ///< only if the task's set is not the run itself
  Members<std::string> parameters;
  std::vector<std::string> assigned_nodes;
  std::vector<Answer> answers;
  std::optional<TaskResultInfo> result;
  Failure failure;

  [[nodiscard]] bool is_completed() const { return status == "completed"; }
  [[nodiscard]] bool has_ended() const {
    return is_completed() || status == "failed" || status == "cancelled";
  }
  /// Returns the number of a segment in its run, from 1.
  [[nodiscard]] std::uint64_t segment_number() const {
    return segment_index.value_or(set_index) + 1;
  }
  /// Returns whether the files that the program writes are part of the result.
  [[nodiscard]] bool keeps_files() const { return result && !result->files_sha256.empty(); }
  /// Says how the task ended, such as "failed: trap: unreachable" or "cancelled by the submitter".
  [[nodiscard]] std::string outcome() const;
  /// Decodes the output. Fails with `malformed` if it is not base64.
  [[nodiscard]] Result<std::string> output() const;
};

struct TaskPage {
  std::optional<std::vector<TaskInfo>> items;
  std::string next_cursor;
};

struct TaskExplanation {
  struct Constraint {
    std::string constraint;
    std::uint64_t nodes_removed = 0;
  };

  std::string waiting_for;
  std::string explanation;
  std::uint64_t nodes_total = 0;
  std::optional<std::vector<Constraint>> constraints;
  bool is_preparing = false;
  bool has_missing_nodes = false;
};

/// One event of a task's stream: a part of its log, or its end.
struct TaskEvent {
  std::optional<std::string> text;
  std::optional<std::string> status;
  std::optional<std::uint64_t> from;
  std::uint64_t omitted_bytes = 0;
  bool log_truncated = false;
};

struct ProblemInfo {
  std::uint64_t status = 0;
  std::string detail;
};

/// One line of the response to a batch of submissions.
struct BatchLine {
  std::optional<ProblemInfo> problem;
};

struct SetInfo {
  std::string status;
  std::uint64_t tasks = 0;
  std::uint64_t pending = 0;
  std::uint64_t completed = 0;
  std::uint64_t failed = 0;
  std::uint64_t cancelled = 0;
  std::optional<double> seconds_left;
  std::string given_up;
  std::optional<std::uint64_t> copies_started;  ///< set if the set has asked for copies
  std::uint64_t copies_won = 0;
};

/// The response to a retry with dependents.
struct RetriedStages {
  struct Stage {
    std::string id;
    bool is_set = false;
    std::string retry_id;
    std::string refusal;
  };

  std::vector<Stage> stages;
};

struct ModuleSummary {
  std::string module_id;
  std::string abi;
  std::optional<std::vector<std::string>> imports;

  /// Returns whether the module imports a function, assuming so if the server does not say.
  [[nodiscard]] bool may_import(std::string_view function) const;
};

struct CircuitInfo {
  struct File {
    std::string sha256;
  };

  std::string circuit_id;
  File proving_key;
  File witness_generator;
  bool has_function = false;
};

struct JobInfo {
  struct Cohort {
    std::uint64_t accepted = 0;
    std::uint64_t target_clients = 0;
  };

  std::string job_id;
  std::string name;
  std::string state;
  std::string reason;
  std::uint64_t round = 0;
  std::uint64_t rounds = 0;
  std::optional<std::uint64_t> affordable_rounds;
  Cohort cohort;
  std::vector<std::string> waiting_for;
};

struct RoundInfo {
  struct Evaluation {
    std::uint64_t client_count = 0;
    Members<double> metrics;
  };

  std::uint64_t round = 0;
  std::uint64_t client_count = 0;
  Members<std::optional<double>> metrics;  ///< a metric is null if it was not finite
  std::optional<double> epsilon_spent;
  Evaluation evaluation;
};

struct DeletionCounts {
  std::uint64_t deleted = 0;
  std::uint64_t unfinished = 0;
  std::uint64_t in_sets = 0;
  std::uint64_t needed = 0;
  std::optional<std::uint64_t> bytes;
};

/// Parses a response as one of the types above. Fails with `malformed` if it is not JSON, or if a
/// member has the wrong type.
template <class Response>
[[nodiscard]] Result<Response> parse_response(std::string_view text);

/// Sends a GET and parses the response.
template <class Response>
[[nodiscard]] Result<Response> fetch(Session& session, std::string target) {
  VCP_TRY_ASSIGN(const std::string text, session.get(std::move(target)));
  return parse_response<Response>(text);
}

/// Returns one string member of a response, or "" if it has none. Passes on a request's error.
[[nodiscard]] Result<std::string> string_member(const Result<std::string>& response,
                                                std::string_view name);

}  // namespace vcp::cli
