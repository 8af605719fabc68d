// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <nlohmann/json.hpp>

#include "base/files/files.hpp"
#include "base/files/output_file.hpp"
#include "base/json/exact.hpp"
#include "base/output/columns.hpp"
#include "base/output/curve.hpp"
#include "base/output/progress.hpp"
#include "commands/completion.hpp"
#include "tasks/submission.hpp"
#include "vcp/terminal/table.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {
namespace {

using ::testing::HasSubstr;

TEST(Table, AlignsItsColumns) {
  terminal::Table table({"A", "LONG"});
  table.add({"wide cell", "x"});
  EXPECT_EQ(table.render(0), "A          LONG\nwide cell  x\n");
}

TEST(Table, CutsLinesToTheWidth) {
  terminal::Table table({"A", "B"});
  table.add({"12345", "67890"});
  EXPECT_EQ(table.render(8), "A      B\n12345  …\n");
}

TEST(Table, CountsCharactersNotBytes) {
  terminal::Table table({"°C", "B"});
  table.add({"ü", "x"});
  EXPECT_EQ(table.render(0), "°C  B\nü   x\n");
}

TEST(Table, ControlCharactersDoNotReachTheTerminal) {
  terminal::Table table({"A"});
  table.add({"x\x1b[2Jy\n"});
  EXPECT_EQ(table.render(0), "A\nx [2Jy\n");
}

TEST(Fields, TextIsFoundByItsPath) {
  json::Document document;
  auto value = read(document, R"({"a":{"b":"text","n":1.25},"l":[1,2],"z":null})");
  ASSERT_TRUE(value);
  EXPECT_EQ(text_at(*value, "a.b"), "text");
  EXPECT_EQ(text_at(*value, "l"), "[1,2]");
  EXPECT_EQ(text_at(*value, "z"), "");
  EXPECT_EQ(text_at(*value, "a.none"), "");
  const Json item = parse_json(value->source()).value();
  EXPECT_EQ(cell(item, "/a/n", as_rounded), "1.3");
  EXPECT_EQ(cell(item, "/a/none", as_rounded), "-");
}

TEST(Fields, AgesGrowCoarser) {
  Time now = *parse_rfc3339("2026-01-03T00:00:00Z");
  EXPECT_EQ(terminal::age("2026-01-02T23:59:58Z", now), "2 s");
  EXPECT_EQ(terminal::age("2026-01-02T23:50:00Z", now), "10 min");
  EXPECT_EQ(terminal::age("2026-01-02T21:00:00Z", now), "3 h");
  EXPECT_EQ(terminal::age("2025-12-24T00:00:00Z", now), "10 d");
  EXPECT_EQ(terminal::age("never", now), "-");
}

TEST(Fields, DescriptionNamesNestedMembersAndLeavesOutWhatItIsTold) {
  json::Document document;
  auto value = read(document, R"({"id":"x","result":{"output":"AAAA","gas":7},"none":null})");
  ASSERT_TRUE(value);
  EXPECT_EQ(describe(*value, "output").render(0),
            "MEMBER      VALUE\nid          x\nresult.gas  7\n");
}

TEST(Table, ShowsStatesInTheirColours) {
  terminal::Table table({"A", "B"});
  table.add({"failed", "x"});
  table.add({"x", "online"});
  EXPECT_EQ(table.render(7, true), "\x1b[1mA     …\x1b[0m\n\x1b[31mfailed\x1b[0m…\nx     …\n");
}

TEST(Progress, ShowsABarWhereTheShareIsKnown) {
  constexpr std::chrono::seconds kElapsed(3);
  EXPECT_EQ(progress_line("pending", std::nullopt, kElapsed, "no node is free"),
            "pending  3 s: no node is free");
  EXPECT_EQ(progress_line("running", 0.5, kElapsed, ""),
            "running  [###############...............]  3 s");
}

class Output : public ::testing::Test {
 protected:
  ~Output() override { std::filesystem::remove_all(directory_); }

  const std::filesystem::path directory_ =
      ::testing::TempDir() + ::testing::UnitTest::GetInstance()->current_test_info()->name();
  const std::string path_ = directory_ / "file";
};

TEST_F(Output, ReplacesAFileOnlyOnceItIsWhole) {
  std::filesystem::create_directory(directory_);
  ASSERT_TRUE(write_file(path_, "old", 0666));
  {
    OutputFile broken_off(path_);
    ASSERT_TRUE(broken_off.write("half"));
  }
  EXPECT_EQ(read_file(path_, 100), "old");
  ASSERT_TRUE(write_file(path_, "new", 0666));
  EXPECT_EQ(read_file(path_, 100), "new");
  using Iterator = std::filesystem::directory_iterator;
  EXPECT_EQ(std::distance(Iterator(directory_), Iterator()), 1);
}

TEST_F(Output, KeepsLinksAndModes) {
  std::filesystem::create_directory(directory_);
  ASSERT_TRUE(write_file(path_, "old", 0640));
  const std::string link = directory_ / "link";
  std::filesystem::create_symlink("file", link);
  ASSERT_TRUE(write_file(link, "new", 0666));
  EXPECT_TRUE(std::filesystem::is_symlink(link));
  EXPECT_EQ(read_file(path_, 100), "new");
  EXPECT_EQ(std::filesystem::status(path_).permissions(), std::filesystem::perms(0640));
}

TEST_F(Output, NamesWhatCannotBeWritten) {
  EXPECT_EQ(write_file(path_, "x", 0666).error().message,
            path_ + " cannot be written: No such file or directory");
  EXPECT_THAT(write_file("/dev/full", "x", 0666).error().message, HasSubstr("No space left"));
}

TEST(Curve, ShowsNumbersBetweenTheLeastAndTheGreatest) {
  const std::vector<double> values{0, 1, 0.5};
  EXPECT_EQ(curve(values, 80, 2), "        1  █▁\n        0 ▁██\n");
}

TEST(Curve, KeepsTheNewestWhereNotAllFit) {
  const std::vector<double> values{5, 0, 1};
  EXPECT_EQ(curve(values, 12, 1), "        1 ▁█\n");
}

TEST(Curve, OfEqualNumbersIsFlat) {
  const std::vector<double> values{2, 2};
  EXPECT_EQ(curve(values, 80, 1), "        2 ▄▄\n");
}

TEST(Curve, OfNothingIsNothing) { EXPECT_EQ(curve({}, 80, 10), ""); }

TEST(Submission, BodyHasWhatWasTold) {
  Submission submission{.args = "[1, 2]",
                        .argv = {"-n"},
                        .env = {"K=a=b"},
                        .gas = 1000,
                        .max_time_sec = 5,
                        .regions = {"eu"},
                        .priority = 9};
  std::string body = submission_body(submission, "sha256:00", {.bytes = "hi"});
  EXPECT_EQ(body,
            R"({"task_type":"wasm_execution","module_id":"sha256:00","args":[1, 2],"input":"aGk=",)"
            R"("argv":["-n"],"env":{"K":"a=b"},"requirements":{"min_nodes":1,)"
            R"("max_execution_time_sec":5,"require_gpu":false,"require_proof":false,)"
            R"("regions":["eu"]},"limits":{"gas":1000},"priority":9})");
}

TEST(Submission, LeavesTheTimeLimitToTheServerOnlyWithCheckpoints) {
  const auto body = [](const Submission& submission) {
    return submission_body(submission, "sha256:00", {});
  };
  EXPECT_THAT(body({}), HasSubstr(R"("max_execution_time_sec":60,)"));
  EXPECT_FALSE(body({.checkpoints = true}).contains("max_execution_time_sec"));
  EXPECT_FALSE(body({.checkpoint_gas = 1000}).contains("max_execution_time_sec"));
  EXPECT_THAT(body({.max_time_sec = 60, .checkpoints = true}),
              HasSubstr(R"("max_execution_time_sec":60,)"));
}

TEST(Submission, WhatIsNoJsonIsNamed) {
  const auto wrong = [](Submission submission) {
    submission.module = "a.wasm";
    const Result<> good = check(submission);
    return good ? std::string() : good.error().message;
  };
  EXPECT_THAT(wrong({.args = "[1"}), HasSubstr("--args"));
  EXPECT_THAT(wrong({.args = "{}"}), HasSubstr("--args"));
  EXPECT_THAT(wrong({.inputs = "nope"}), HasSubstr("--inputs"));
  EXPECT_THAT(wrong({.env = {"=x"}}), HasSubstr("--env"));
  EXPECT_EQ(wrong({.inputs = "{}", .args = "[]", .env = {"K="}}), "");
}

TEST(Submission, HasAModuleOrACircuit) {
  EXPECT_THAT(check({}).error().message, HasSubstr("--circuit"));
  const Submission proof{.circuit = "sha256:00"};
  ASSERT_TRUE(check(proof));
  EXPECT_THAT(submission_body(proof, "", {.bytes = "{}"}),
              HasSubstr(R"("task_type":"zk_proof","circuit_id":"sha256:00","input":"e30=")"));
}

/// The words that a shell would offer.
std::vector<std::string> offered(const std::vector<std::string>& words) {
  CLI::App app;
  app.fallthrough();
  std::string text;
  app.add_option("--server", text);
  CLI::App* const tasks = app.add_subcommand("tasks")->fallthrough();
  tasks->add_subcommand("list")
      ->fallthrough()
      ->add_option("--status", text)
      ->check(CLI::IsMember({"pending", "failed"}));
  tasks->add_subcommand("show")->fallthrough()->add_option("id", text)->type_name("TASK");
  std::vector<std::string> found;
  const auto list = [](const IdKind& kind) {
    return std::vector<Candidate>{{std::string(kind.member), "a task"}};
  };
  for (const Candidate& each : complete(app, words, list)) found.push_back(each.word);
  return found;
}

TEST(Completion, OffersVerbsFlagsValuesAndIds) {
  using Words = std::vector<std::string>;
  EXPECT_EQ(offered({"t"}), Words{"tasks"});
  EXPECT_EQ(offered({"tasks", ""}), (Words{"list", "show"}));
  EXPECT_EQ(offered({"tasks", "list", "--s"}), (Words{"--status", "--server"}));
  EXPECT_EQ(offered({"tasks", "list", "--status", "p"}), Words{"pending"});
  EXPECT_EQ(offered({"tasks", "list", "--status", "=", "f"}),
            Words{"failed"});  // as bash splits it
  EXPECT_EQ(offered({"--server", "tasks", "tasks", "show", ""}), Words{"task_id"});
  EXPECT_EQ(offered({"--server", ""}), Words{});
}

TEST(Ids, OfTasksSayWhenTheyWereMade) {
  const auto span = creation_time_range("019c13f0-7a52");
  ASSERT_TRUE(span);
  EXPECT_LT(span->from, *parse_rfc3339("2026-01-31T12:04:13.010Z"));
  EXPECT_GT(span->until, *parse_rfc3339("2026-01-31T12:04:13.010Z"));
  EXPECT_FALSE(creation_time_range("a task"));
  EXPECT_TRUE(creation_time_range("ffff"));
}

}  // namespace
}  // namespace vcp::cli
