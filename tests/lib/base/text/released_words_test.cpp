// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/text/released_words.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

namespace vcp {
namespace {

// The Python package must pass the same table.
TEST(ReleasedWords, DetailsHaveTheCausesInTheTable) {
  const auto cases = nlohmann::json::parse(std::ifstream(VCP_FAILURE_CAUSES));
  ASSERT_FALSE(cases.empty());
  const auto reasons = names_of(RunStatus{});
  for (const auto& each : cases) {
    const auto reason = std::ranges::find(reasons, each.at("reason").get<std::string>());
    ASSERT_NE(reason, reasons.end());
    std::vector<std::string> found;
    for (const FailureCause cause : failure_causes(static_cast<RunStatus>(reason - reasons.begin()),
                                                   each.at("detail").get<std::string>())) {
      found.emplace_back(to_string(cause));
    }
    EXPECT_EQ(found, each.at("causes").get<std::vector<std::string>>()) << each.dump();
  }
}

TEST(ReleasedWords, ACauseNeedsItsOwnStatus) {
  using enum FailureCause;
  const auto check = [](RunStatus status, std::string_view detail, FailureCause cause) {
    EXPECT_TRUE(has_cause(status, detail, cause)) << detail;
    EXPECT_FALSE(has_cause(RunStatus::exit_code, detail, cause)) << detail;
  };
  check(RunStatus::node_error, "this machine's stack of 64 bytes is full", native_stack_full);
  check(RunStatus::node_error, "cannot continue from the state: it belongs to another module",
        unusable_state);
  check(RunStatus::trap, "the witness does not satisfy the circuit", unsatisfied_circuit);
  check(RunStatus::cancelled, "task 1 failed, which it was to come after", predecessor_incomplete);
}

}  // namespace
}  // namespace vcp
