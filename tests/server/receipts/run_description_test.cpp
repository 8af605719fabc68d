// SPDX-License-Identifier: Apache-2.0
// Changes each member of a task's specification and of its result in turn. A new member is covered
// without a change to this file, unless it has no effect on runs and must be listed as such.
#include <gmock/gmock.h>

#include <concepts>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "records/record_members.hpp"
#include "sample_runs.hpp"
#include "state/tasks/reuse.hpp"
#include "vcp/log/canonical_json.hpp"
#include "vcp/model/protocol/member_reader.hpp"
#include "vcp/model/run.hpp"

namespace vcp::server::samples {
namespace {

using model::RunField;
using model::TaskResult;
using model::TaskSpec;
using Members = std::set<const void*>;

/// Returns the members that only affect where, when and for whom a task runs. Some of them select
/// inputs indirectly, which the recorded runs cover.
Members members_outside_the_run(const TaskSpec& r) {
  return {&r.type,          &r.owner,        &r.requirements.max_execution_time_sec,
          &r.strategy,      &r.priority,     &r.requirements.constraints,
          &r.max_retries,   &r.verification, &r.training,
          &r.name,          &r.tags,         &r.set,
          &r.parameters,    &r.after,        &r.reuse,
          &r.borrowed,      &r.segments,     &r.keep_state,
          &r.lineage,       &r.copy_group,   &r.program,
          &r.checkpoint_gas};
}

/// Returns the members that honest nodes may disagree on, and `output`, for which its hash stands.
/// The claim on a stretch is judged separately, and no final result has one.
Members members_outside_the_run(const TaskResult& r) {
  return {&r.output, &r.log,  &r.log_truncated, &r.log_cut, &r.execution_time_ms,
          &r.proof,  &r.claim};
}

void vary(bool& value) { value = !value; }
void vary(std::integral auto& value) { ++value; }
void vary(std::string& value) { value = "[2]"; }
void vary(Digest& value) { value = sha256("other"); }
void vary(std::vector<std::string>& value) { value.emplace_back("other"); }
void vary(model::Pairs& value) { value.emplace_back("OTHER", "1"); }
void vary(model::SuccessCodes& value) { value = std::vector<std::uint32_t>{10, 20}; }
void vary(model::Payload& value) { value = payload("other"); }
void vary(BoxedOptional<model::TaskFiles>& value) { value = files(); }
void vary(BoxedOptional<model::Segment>& value) { value = model::Segment{.clock_ns = 5}; }
void vary(BoxedOptional<model::WrittenFiles>& value) { value = result_files(); }
void vary(BoxedDefault<model::Repetition>& value) {
  value = model::Repetition{.random_from = id<TaskId>(9)};
}
template <class T>
auto vary(std::optional<T>& value) -> decltype(vary(*value)) {
  vary(value ? *value : value.emplace());
}

/// Visits a record's description, and changes the member at one position.
struct OneChange {
  std::size_t position;
  Members skipped;
  std::size_t seen = 0;

  void operator()(auto&... members) { (visit(members), ...); }
  void operator()(auto& member, const FieldSpec& /*about*/) { visit(member); }
  void operator()(auto& member, const Flat& /*about*/) { visit(member); }

  template <class T>
  void visit(T& member) {
    if (skipped.contains(&member)) return;
    if constexpr (requires { vary(member); }) {
      if (seen++ == position) vary(member);
    } else if constexpr (requires { describe(*this, member); }) {
      describe(*this, member);
    } else {
      ADD_FAILURE() << "add vary() for the type of the new member, or list it as outside the run";
    }
  }
};

/// Returns one changed copy of `base` for each member that may affect a run.
template <class Record>
std::vector<Record> variations_of(const Record& base) {
  std::vector<Record> all;
  while (true) {
    Record record = base;
    OneChange change{.position = all.size(), .skipped = members_outside_the_run(record)};
    describe(change, record);
    if (change.seen == all.size()) return all;
    all.push_back(std::move(record));
  }
}

/// Returns the fields in which two inputs, or two results, differ.
template <class Run>
std::vector<RunField> differences(const Run& a, const auto& b) {
  std::vector<RunField> fields;
  const auto compare = [&fields](const RunField& field, const auto& one, const auto& other) {
    if (one != other) fields.push_back(field);
  };
  model::for_each_leaf(compare, a, b);
  return fields;
}

template <class Run>
std::size_t field_count(const Run& run) {
  std::size_t count = 0;
  model::for_each_leaf([&count](const RunField&, const auto&) { ++count; }, run);
  return count;
}

model::RunInputs owned(const model::RunInputsView& view) {
  model::RunInputs inputs;
  const auto copy = [](const RunField&, auto& to, const auto& from) { to = from; };
  model::RunParameters::for_each_member(copy, inputs, view);
  inputs.input = hashed(view.input);
  if (view.files) inputs.files = hashed(*view.files);
  return inputs;
}

model::RecordedRun read_back(const model::Task& task) {
  const std::string text = receipt(task);
  EXPECT_EQ(log::canonical_json(text), text);
  json::Document document;
  return model::read_run(document.parse(text).value()).value();
}

class RunDescription : public testing::Test {
 protected:
  /// Calls `check(field, changed)` for each input, with a task that differs from `base_` in it.
  void for_each_changed_input(auto check) const {
    const std::vector<TaskSpec> variations = variations_of(base_);
    EXPECT_EQ(variations.size(), field_count(base_.run_inputs()));
    for (const TaskSpec& changed : variations) {
      const std::vector<RunField> fields = differences(base_.run_inputs(), changed.run_inputs());
      ASSERT_EQ(fields.size(), 1U) << "a member of TaskSpec must either be described in RunInputs "
                                      "or be listed in members_outside_the_run";
      SCOPED_TRACE(fields.front().name.text());
      check(fields.front(), changed);
    }
  }

  /// Calls `check(field, changed)` for each member of a result.
  void for_each_changed_result(auto check) const {
    const std::vector<TaskResult> variations = variations_of(result_);
    EXPECT_EQ(variations.size(), field_count(result_.run_result()));
    for (const TaskResult& changed : variations) {
      const std::vector<RunField> fields = differences(result_.run_result(), changed.run_result());
      ASSERT_EQ(fields.size(), 1U) << "a member of TaskResult must either be described in "
                                      "RunResult or be listed in members_outside_the_run";
      SCOPED_TRACE(std::string(fields.front().name.text()).append(fields.front().label));
      check(fields.front(), changed);
    }
  }

  const TaskSpec base_ = [] {
    TaskSpec made = spec();
    made.args = "[1]";
    return made;
  }();
  const TaskResult result_ = result(base_);
};

TEST_F(RunDescription, EveryInputReachesTheNode) {
  for_each_changed_input([this](const RunField& /*field*/, const TaskSpec& changed) {
    const std::string text = lease(completed(changed));
    EXPECT_NE(text, lease(completed(base_)));
    json::Document document;
    const auto received = protocol::read_message<protocol::Lease>(document.parse(text).value(),
                                                                  protocol::Strictness::nullable);
    EXPECT_TRUE(differences<model::RunParameters>(received.value(), changed.run_inputs()).empty());
  });
}

TEST_F(RunDescription, EveryInputThatOldNodesIgnoreRequiresAFeature) {
  for_each_changed_input([](const RunField& field, TaskSpec changed) {
    EXPECT_EQ(field.feature.empty(), field.version == 1);
    model::require_features(changed);
    const std::vector<std::string>& required = changed.requirements.constraints->features;
    if (field.feature.empty()) {
      EXPECT_THAT(required, testing::IsEmpty());
      EXPECT_EQ(field.key, model::InKey::record) << "only inputs of release 0.1.0 need no feature";
    } else {
      EXPECT_THAT(required, testing::ElementsAre(field.feature));
      EXPECT_THAT(model::kFeatures, testing::Contains(field.feature));
    }
  });
}

TEST_F(RunDescription, EveryInputChangesTheReuseKeyOrPreventsReuse) {
  for_each_changed_input([this](const RunField& field, const TaskSpec& changed) {
    EXPECT_NE(equality_key(changed), equality_key(base_));
    EXPECT_EQ(equality_key(changed).empty(), field.key == model::InKey::prevents_reuse);
  });
}

TEST_F(RunDescription, EveryInputChangesTheReceiptAndIsReplayedFromIt) {
  for_each_changed_input([this](const RunField& field, const TaskSpec& changed) {
    const model::Task task = completed(changed, result_);
    EXPECT_NE(receipt(task), receipt(completed(base_)));
    EXPECT_THAT(receipt(task), testing::HasSubstr(R"("version":)" + std::to_string(field.version)));
    EXPECT_TRUE(differences(read_back(task).inputs, owned(changed.run_inputs())).empty());
  });
}

TEST_F(RunDescription, CheckpointsKeepLargeGasExactAndAPartialRerunIsNoRecheck) {
  TaskSpec long_run = base_;
  long_run.checkpoint_gas = 5'000;
  long_run.limits.gas = model::kMaxCheckpointedGas;
  long_run.verification.mode = model::VerificationMode::recheck;
  TaskResult ending = result_;
  ending.gas_used = (std::uint64_t{1} << 53) + 1;
  model::Task task = completed(long_run, ending);
  model::Stretches stretches;
  stretches.verified.checks.verified.count = 2;
  stretches.verified.checks.note_rerun({.first = 2, .last = 3});
  task.stretches = stretches;
  task.checks.confirm_by_rerun();

  const model::RecordedRun run = read_back(task);
  EXPECT_EQ(run.result.gas_used, ending.gas_used);
  EXPECT_EQ(run.inputs.limits.gas, model::kMaxCheckpointedGas);
  EXPECT_EQ(run.inputs.limits.checkpoint_interval, 5'000U);
  EXPECT_THAT(receipt(task), testing::HasSubstr(R"("rerun":[{"first":2,"last":3}])"));
  EXPECT_THAT(receipt(task), testing::HasSubstr(R"("rechecked":false)"));
}

TEST_F(RunDescription, EveryResultExceptTheFinalClockChangesTheReceipt) {
  for_each_changed_result([this](const RunField& field, const TaskResult& changed) {
    if (field.label == "clock") return;  // It is in the next segment's receipt.
    const model::Task task = completed(base_, changed);
    EXPECT_NE(receipt(task), receipt(completed(base_)));
    EXPECT_TRUE(differences(read_back(task).result, changed.run_result()).empty());
  });
}

TEST_F(RunDescription, EveryResultExceptGasMakesRunsDisagree) {
  EXPECT_TRUE(result_.matches(result_));
  for_each_changed_result([this](const RunField& field, const TaskResult& changed) {
    EXPECT_EQ(changed.matches(result_), field.name.text() == "gas_used");
    EXPECT_EQ(result_.matches(changed), field.name.text() == "gas_used");
  });
}

}  // namespace
}  // namespace vcp::server::samples
