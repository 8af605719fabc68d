// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "vcp/base/description.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"

/// The facts that a task keeps about the earlier task that it runs again.
namespace vcp::model {

/// An accepted answer, reduced to what a comparison needs.
struct AnswerDigest {
  Digest sha256;  ///< Covers the rank, the outcome, the output, the files and the exit code.
  std::uint64_t gas_used = 0;

  friend bool operator==(const AnswerDigest&, const AnswerDigest&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<AnswerDigest> auto& r) {
  visit(r.sha256, r.gas_used);
}

/// The doubtful result that a repair may replace. It stays in place until the repair has ended.
struct Repair {
  TaskId of;
  bool had_failed = false;
  std::vector<AnswerDigest> answers = {};

  friend bool operator==(const Repair&, const Repair&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Repair> auto& r) {
  visit(r.of, r.had_failed, r.answers);
}

struct Repetition {
  /// For a retry with checkpoints: the first task in its chain of attempts.
  std::optional<TaskId> first_attempt = {};
  /// The task whose id gives this one its random numbers, unless it has a seed.
  std::optional<TaskId> random_from = {};
  /// The coordinator checks a node with an offence, even if the task asks for no verification.
  bool checks_probation = false;
  std::optional<Repair> repair = {};

  friend bool operator==(const Repetition&, const Repetition&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<Repetition> auto& r) {
  visit(r.first_attempt, r.random_from, r.checks_probation, r.repair);
}

}  // namespace vcp::model
