// SPDX-License-Identifier: Apache-2.0
// Reuse keys, required features, leases and receipts outlive the release that made them. The file
// recorded_runs.txt holds their bytes for each kind of task. Add to it, but never change a line.
#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "sample_runs.hpp"
#include "state/tasks/reuse.hpp"
#include "support/paths.hpp"
#include "vcp/base/text/encoding.hpp"

namespace vcp::server::samples {
namespace {

using model::TaskSpec;
using model::VerificationMode;
using Kinds = std::map<std::string, model::Task>;

model::Task completed_with(auto change) {
  TaskSpec changed = spec();
  change(changed);
  model::require_features(changed);
  return completed(changed);
}

void add_calls(Kinds& kinds) {
  kinds["plain"] = completed(spec());
  kinds["scalar"] = completed_with([](TaskSpec& task) {
    task.type = model::TaskType::computation;
    task.function = "add";
    task.args = R"([1, 2.50, "NaN"])";
    task.limits = {.gas = 1'000, .memory_mb = 16, .output_bytes = 0};
  });
  kinds["env"] = completed_with([](TaskSpec& task) {
    task.argv = {"--name", "a \"b\"\n", ""};
    // The last two names sort differently in UTF-8 and in UTF-16.
    task.env = {{"LANG", "C"}, {"\uFB01", "1"}, {"\U0001F600", "2"}};
    task.input = payload("input");
    task.parameters = model::Pairs{{"alpha", "0.1"}};
  });
  kinds["blob"] = completed_with([](TaskSpec& task) {
    task.input = {.bytes = {}, .content = sha256("large"), .size = 1 << 20};
  });
  kinds["files"] = completed_with([](TaskSpec& task) { task.files = files(); });
  kinds["output_files"] = completed_with([](TaskSpec& task) { task.limits.files_bytes = 4'096; });
  kinds["scratch"] = completed_with([](TaskSpec& task) { task.limits.scratch_bytes = 8'192; });
  kinds["dev_null"] = completed_with([](TaskSpec& task) { task.limits.dev_null = 1; });
  kinds["seed"] = completed_with([](TaskSpec& task) { task.seed = 7; });
  kinds["gang"] = completed_with([](TaskSpec& task) { task.requirements.min_nodes = 3; });
  kinds["training"] = completed_with([](TaskSpec& task) {
    task.type = model::TaskType::federated_learning;
    task.training = model::Training{.job = id<FlJobId>(4),
                                    .round = 2,
                                    .model = {.bytes = {}, .content = sha256("model"), .size = 64},
                                    .anonymous = true};
  });
}

void add_dependent_tasks(Kinds& kinds) {
  const model::Link link{.task = id<TaskId>(2), .receipt = sha256("receipt")};
  const auto make_segment = [](TaskSpec& task, std::uint32_t index) {
    task.limits.files_bytes = 1 << 30;
    task.seed = 5;
    task.segments = 10;
    task.set = model::SetPosition{.set = id<model::SetId>(3), .index = index};
    task.segment = model::Segment{.clock_ns = std::uint64_t{index} * 4'000};
  };
  kinds["first_segment"] = completed_with([&](TaskSpec& task) { make_segment(task, 0); });
  kinds["later_segment"] = completed_with([&](TaskSpec& task) {
    make_segment(task, 1);
    task.files = files();
    task.lineage = model::Lineage{.previous = link};
  });
  kinds["sources"] = completed_with([&](TaskSpec& task) {
    task.lineage = model::Lineage{.sources = {link, {.task = id<TaskId>(5)}}, .sources_omitted = 3};
  });
  kinds["reusable"] = completed_with([](TaskSpec& task) { task.reuse = true; });
  kinds["reused"] = kinds["reusable"];
  kinds["reused"].reused = model::Reused{.task = link.task, .receipt = *link.receipt, .engine = ""};
}

void add_verified_tasks(Kinds& kinds) {
  const auto verified = [](const model::Verification& verification) {
    return completed_with([&](TaskSpec& task) {
      task.args = "[3,4]";
      task.verification = verification;
    });
  };
  kinds["quorum"] = verified({.mode = VerificationMode::quorum, .distinct_owners = true});
  kinds["referee"] = verified({.mode = VerificationMode::quorum, .referee = true});
  kinds["recheck"] = verified({.mode = VerificationMode::recheck, .probability = 0.25});
  kinds["auto"] = verified({.mode = VerificationMode::automatic});
  kinds["auto"].plan =
      model::Plan{.verification = {.mode = VerificationMode::quorum}, .wrong = 0.5};
  model::ProofRequirement proof{.circuit = sha256("circuit"), .bind = {"any", "7"}};
  kinds["proof"] = verified({.mode = VerificationMode::proof, .proof = proof});
  proof.files = {.proving_key = sha256("key"), .witness_generator = sha256("generator")};
  model::ProvedCall call{.signals = R"({"a":"3"})", .input_bytes = 8, .r1cs = sha256("r1cs")};
  proof.call = call;
  kinds["proved_call"] = verified({.mode = VerificationMode::proof, .proof = proof});
  call.commitment = "12345";
  call.private_args = "[3,99]";
  proof.call = call;
  kinds["private_call"] = verified({.mode = VerificationMode::proof, .proof = proof});
}

/// Returns the lines of the recording as this release produces them.
std::vector<std::string> current_lines() {
  Kinds kinds;
  add_calls(kinds);
  add_dependent_tasks(kinds);
  add_verified_tasks(kinds);
  std::vector<std::string> lines;
  for (const auto& [kind, task] : kinds) {
    lines.push_back(kind + " key:" + to_hex(equality_key(*task.spec)));
    lines.push_back(
        kind + " features:" + protocol::to_json(task.spec->requirements.constraints->features));
    lines.push_back(kind + " lease:" + lease(task));
    lines.push_back(kind + " receipt:" + receipt(task));
  }
  return lines;
}

TEST(RecordedRuns, KeepTheirKeysFeaturesLeasesAndReceipts) {
  std::ifstream file(in_tests("server/receipts/recorded_runs.txt"));
  std::string recorded;
  for (const std::string& line : current_lines()) {
    ASSERT_TRUE(std::getline(file, recorded)) << "not recorded: " << line;
    EXPECT_EQ(line, recorded);
  }
  EXPECT_FALSE(std::getline(file, recorded)) << "no longer produced: " << recorded;
}

}  // namespace
}  // namespace vcp::server::samples
