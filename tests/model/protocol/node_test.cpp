// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/protocol/node.hpp"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "vcp/model/protocol/member_reader.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::protocol {
namespace {

/// Parses a message as its receiver would, and serialises it again.
template <class Message>
std::string passed_on(const Message& sent) {
  const std::string text = to_json(sent);
  json::Document document;
  FieldErrors errors;
  Fields fields(document.parse(text).value(), errors, protocol::Strictness::lenient);
  Message received;
  MemberReader members(fields);
  describe(members, received);
  EXPECT_TRUE(errors.empty()) << text;
  return to_json(received);
}

TEST(NodeMessages, ArriveAsTheyWereSent) {
  Lease lease;
  lease.task_id = "t";
  lease.epoch = Epoch{7};
  lease.task_type = "zk_proof";
  lease.expires_in = std::chrono::milliseconds(30'000);
  lease.module_id = sha256("module");
  lease.function = "f";
  lease.args = "[1, 2.50]";
  lease.argv = {"a", ""};
  lease.env = {{"K", "V"}};
  lease.input = std::string("\0in", 3);
  lease.limits = {.gas = 1, .memory_mb = 2, .output_bytes = 3};
  lease.max_execution_time = std::chrono::seconds(60);
  lease.rank = 1;
  lease.size = 2;
  lease.proof = ProofOrder{.circuit_id = "c", .bind = {"any"}};
  lease.training = TrainingOrder{.job_id = "j", .round = 4, .owner = "ann"};
  EXPECT_EQ(passed_on(lease), to_json(lease));
  const Report report{
      .epoch = Epoch{7}, .status = RunStatus::exit_code, .output = "x", .exit_code = -1};
  EXPECT_EQ(passed_on(report), to_json(report));
  const Heartbeat beat{.telemetry = {.paused = "hot"},
                       .leases = {{.task_id = "t", .epoch = Epoch{7}, .progress = 0.5}}};
  EXPECT_EQ(passed_on(beat), to_json(beat));
}

TEST(NodeMessages, ReportOnlyStatusesThatANodeCanKnow) {
  std::vector<std::string_view> refused;
  for (const std::string_view name : names_of(RunStatus{})) {
    const std::string text = R"({"epoch": 1, "status": )" + json::quote(name) + "}";
    json::Document document;
    if (const auto report = read_message<Report>(document.parse(text).value())) {
      EXPECT_EQ(to_string(report->status), name);
    } else {
      refused.push_back(name);
    }
  }
  EXPECT_EQ(refused, (std::vector<std::string_view>{"node_lost", "no_agreement", "refuted",
                                                    "proof_invalid"}));
}

TEST(NodeMessages, HaveWhatIsEmptyAsOldProgramsExpectIt) {
  const std::string text = to_json(Lease{});
  for (const std::string member :
       {R"("function":null)", R"("args":[])", R"("argv":[])", R"("env":{})", R"("input":"")",
        R"("proof":null)", R"("fl":null)"}) {
    EXPECT_TRUE(text.contains(member)) << member;
  }
  Lease fetched;
  fetched.input_blob = sha256("input");
  EXPECT_FALSE(to_json(fetched).contains(R"("input":)"));
}

}  // namespace
}  // namespace vcp::protocol
