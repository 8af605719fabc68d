// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "api/responses.hpp"
#include "base/json/text.hpp"
#include "base/output/columns.hpp"
#include "tasks/results/result_record.hpp"
#include "tasks/submission.hpp"

namespace vcp::cli {
namespace {

using ::testing::HasSubstr;

TEST(JsonText, RoundTripsInOrder) {
  const std::string text = R"({"b":[1,-2,0.5,[],{}],"a":{"z":null,"y":true},"c":"é\n"})";
  EXPECT_EQ(to_text(parse_json(text).value()), text);
}

TEST(JsonText, NumbersBeyondADoubleBecomeNull) {
  EXPECT_EQ(to_text(parse_json(R"({"args":[1e400,-2e308,7]})").value()),
            R"({"args":[null,null,7]})");
}

TEST(JsonText, ErrorsHaveTheirPosition) {
  EXPECT_THAT(parse_json("[1,]").error().message, HasSubstr("3"));
  EXPECT_EQ(parse_json("").error().code, Code::malformed);
}

TEST(JsonText, DepthIsLimited) {
  const auto nested = [](std::size_t depth) {
    return std::string(depth, '[') + std::string(depth, ']');
  };
  EXPECT_TRUE(parse_json(nested(kMaxJsonDepth)));
  EXPECT_THAT(parse_json(nested(kMaxJsonDepth + 1)).error().message, HasSubstr("too deeply"));
  EXPECT_FALSE(parse_json(nested(1'000'000)));
}

TEST(JsonText, WideObjectsAreRead) {
  std::string text = "{";
  for (int i = 0; i < 100'000; ++i) text += '"' + std::to_string(i) + "\":0,";
  text.back() = '}';
  EXPECT_EQ(parse_json(text).value().size(), 100'000U);
}

TEST(JsonText, MalformedUtf8IsReplaced) { EXPECT_EQ(to_text("a\xff"), "\"a\uFFFD\""); }

TEST(Submission, KeepsTheBytesOfArgumentsAndInputs) {
  const std::string args = "[ 123456789012345678901234567890, 1.0, 1e400, -0 ]";
  const std::string inputs = R"({"b": "\u0041", "a": 1E2})";
  EXPECT_THAT(submission_body({.inputs = inputs, .args = args}, "m", {}),
              HasSubstr(R"("args":)" + args + R"(,"inputs":)" + inputs + ","));
}

TEST(Submission, LeavesARepeatedNameForTheServerToRefuse) {
  EXPECT_THAT(submission_body({.env = {"K=1", "K=2"}}, "m", {}), HasSubstr(R"({"K":"1","K":"2"})"));
}

TEST(Submission, WritesNumbersInTheirShortestForm) {
  EXPECT_THAT(
      submission_body(
          {.min_health = 50, .min_bandwidth_mbps = 10, .max_latency_ms = 0.5, .min_memory_gb = 2},
          "m", {}),
      HasSubstr(R"("min_health_score":50,"min_bandwidth_mbps":10,)"
                R"("max_latency_ms":0.5,"min_memory_gb":2})"));
}

TEST(ResultRecord, ALineThatIsNotStrictJsonIsDamaged) {
  std::string line = result_record_line("a", Digest{});
  line.pop_back();
  EXPECT_FALSE(parse_result_record(line).is_damaged);
  EXPECT_TRUE(parse_result_record(line + '\0').is_damaged);
  EXPECT_TRUE(parse_result_record("\uFEFF" + line).is_damaged);
  EXPECT_TRUE(parse_result_record(R"({"path":"b",)" + line.substr(1)).is_damaged);
}

TEST(Responses, ANullMetricIsKept) {
  EXPECT_EQ(parse_response<RoundInfo>(R"({"metrics":{"loss":null,"auc":0.5}})").value().metrics,
            (Members<std::optional<double>>{{"loss", std::nullopt}, {"auc", 0.5}}));
}

TEST(Responses, AbsentAndNullMembersKeepTheirDefaults) {
  const auto task = parse_response<TaskInfo>(
      R"({"task_id":"t","result":null,"new":1,"parameters":{"b":"1","a":"2"}})");
  ASSERT_TRUE(task);
  EXPECT_EQ(task->task_id, "t");
  EXPECT_FALSE(task->result);
  EXPECT_EQ(task->parameters, (Members<std::string>{{"b", "1"}, {"a", "2"}}));
}

TEST(Responses, AMemberWithoutASchemaIsOnlyNoticed) {
  EXPECT_TRUE(parse_response<CircuitInfo>(R"({"function":{"name":"f"}})").value().function);
  EXPECT_FALSE(parse_response<CircuitInfo>(R"({"function":null})").value().function);
}

TEST(Responses, AMemberOfTheWrongTypeIsAnError) {
  for (const char* text : {R"({"status":5})", R"({"answers":{}})", R"({"parameters":[]})"}) {
    EXPECT_THAT(parse_response<TaskInfo>(text).error().message, HasSubstr("unexpected form"));
  }
}

TEST(Columns, ShowValuesOfAnyType) {
  const Json item = parse_json(R"({"list":[1],"number":7,"pairs":{"b":"1","a":"2"}})").value();
  EXPECT_EQ(cell(item, "/list"), "[1]");
  EXPECT_EQ(cell(item, "/list/name"), "");
  EXPECT_EQ(cell(item, "/number/name"), "");
  EXPECT_EQ(cell(item, "/pairs", as_pairs), "b=1, a=2");
  EXPECT_EQ(cell(item, "/none", as_pairs), "");
}

}  // namespace
}  // namespace vcp::cli
