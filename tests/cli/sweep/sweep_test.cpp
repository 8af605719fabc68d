// SPDX-License-Identifier: Apache-2.0
#include "sweep/sweep.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/csv/csv.hpp"

namespace vcp::cli {
namespace {

using Row = std::vector<std::string>;
using Values = std::vector<Row>;

std::string refusal(std::string_view text) {
  const auto csv = read_csv(text);
  return csv ? "" : csv.error().message;
}

TEST(ReadCsv, ReadsWhatSpreadsheetsSave) {
  const auto csv = read_csv(
      "\xef\xbb\xbf"
      "alpha;name\r\n0,5;\"a;\"\"b\"\"\"\r\n;\r\n-1,25;x\r\n");
  ASSERT_TRUE(csv) << csv.error().message;
  EXPECT_EQ(csv->names, (Row{"alpha", "name"}));
  EXPECT_EQ(csv->rows, (Values{{"0,5", "a;\"b\""}, {"-1,25", "x"}}));
  EXPECT_EQ(csv->lines, (std::vector<std::size_t>{2, 4}));
}

TEST(ReadCsv, ReadsUtf16AndTabs) {
  std::string text("\xff\xfe", 2);
  for (const char c : std::string("a\tb\n1\t2\n")) text.append({c, '\0'});
  const auto csv = read_csv(text);
  ASSERT_TRUE(csv) << csv.error().message;
  EXPECT_EQ(csv->rows, (Values{{"1", "2"}}));
}

TEST(ReadCsv, LeavesCommasInQuotesAloneWhereCommasSeparate) {
  const auto csv = read_csv("a,b\n\"1,5\",2,,\n");
  ASSERT_TRUE(csv) << csv.error().message;
  EXPECT_EQ(csv->rows, (Values{{"1,5", "2"}}));
}

TEST(ReadCsv, FindsTheTableInItsFile) {
  const Values rows{{"1", "2"}};
  EXPECT_EQ(read_csv("sep=;\r\na;b\r\n1;2\r\n")->rows, rows);
  EXPECT_EQ(read_csv("My points\n\na;b\n1;2\n")->rows, rows);
  EXPECT_EQ(read_csv("My points,\na,b\n1,2\n")->names, (Row{"a", "b"}));
  EXPECT_EQ(read_csv("a,b\r1,2\r")->rows, rows);
  EXPECT_EQ(refusal("made,2026,x\na,b\n1,2\n"),
            "line 2: has 2 cells, and the first row has 3: it must contain the column names");
}

TEST(ReadCsv, NamesTheLineThatIsWrong) {
  EXPECT_EQ(refusal("a,b\n1,2\n\n1\n"), "line 4: has 1 cells, and the first row has 2");
  EXPECT_EQ(refusal("a,a\n1,2\n"), "line 1: several columns are called 'a'");
  EXPECT_EQ(refusal("a,,b\n1,2,3\n"), "line 1: column 2 has no name");
  EXPECT_EQ(refusal("a\n\"1\n"), "line 2: a quote is not closed");
  EXPECT_EQ(refusal("a\n\"1\"2\n"), "line 2: there is text after a closing quote");
  EXPECT_EQ(refusal("a\n1\nk\xfchl\n"),
            "line 3: is not UTF-8; save the table as \"CSV UTF-8\", or name its encoding: "
            "--encoding windows-1252");
  EXPECT_EQ(refusal("a,b\n"), "has no rows below the header");
}

TEST(AppendCsv, WritesWhatCanBeReadBack) {
  std::string text;
  append_csv(text, {"a", "b"});
  append_csv(text, {"x,\"y\"", "two\nlines"});
  EXPECT_EQ(text, "a,b\n\"x,\"\"y\"\"\",\"two\nlines\"\n");
  EXPECT_EQ(read_csv(text)->rows, (Values{{"x,\"y\"", "two\nlines"}}));
}

TEST(EscapeFormula, MarksTextThatBeginsLikeAFormula) {
  for (const std::string cell :
       {"=2*21", "+/-", "-", "-inf+1", "-info", "--inf", "=inf", "-nan(1)", "-1+1", "@home", "\tx",
        "\rx", "  =1", "\n=1", "\x01=1", "-1\n-2", "+e5", "\uFF1D1"}) {
    EXPECT_EQ(escape_formula(cell), "'" + cell);
  }
}

TEST(EscapeFormula, LeavesNumbersThatAreNotFiniteAlone) {
  for (const std::string cell :
       {"-inf", "+inf", "-Inf", "-Infinity", "+INFINITY", " -nan", "-NaN"}) {
    EXPECT_EQ(escape_formula(cell), cell);
  }
}

TEST(EscapeFormula, LeavesNumbersAndOtherTextAlone) {
  for (const std::string cell : {"", "-5", "-1.5", "+3e5", "-.5", "-2.E-3", "  -7", "a=b", "é"}) {
    EXPECT_EQ(escape_formula(cell), cell);
  }
}

TEST(Combinations, AreAllOfThemTheLastListFastest) {
  Combinations all;
  ASSERT_TRUE(all.add({"a"}, {{"1"}, {"2"}}));
  ASSERT_TRUE(all.add({"b", "c"}, {{"x", "y"}, {"z", "w"}}));
  EXPECT_EQ(all.count().value(), 4);
  EXPECT_EQ(all.at(1), (Parameters{{"a", "1"}, {"b", "z"}, {"c", "w"}}));
  EXPECT_EQ(all.at(2), (Parameters{{"a", "2"}, {"b", "x"}, {"c", "y"}}));
  all.repeat(3);
  EXPECT_EQ(all.count().value(), 12);
  EXPECT_EQ(all.at(11), (Parameters{{"a", "2"}, {"b", "z"}, {"c", "w"}, {"run", "2"}}));
  EXPECT_FALSE(all.add({"c"}, {{"1"}}));
  EXPECT_FALSE(all.add({"index"}, {{"1"}}));
}

TEST(Combinations, HaveABound) {
  Combinations all;
  const Values thousand(1'000, Row{"x"});
  ASSERT_TRUE(all.add({"a"}, thousand));
  ASSERT_TRUE(all.add({"b"}, thousand));
  EXPECT_EQ(all.count().value(), 1'000'000);
  all.repeat(2);
  EXPECT_FALSE(all.count());
}

TEST(FillIn, EscapesValuesInStringsOfJson) {
  const Submission pattern{
      .module = "m", .inputs = R"({"\"": "{path}", "all": {list}})", .argv = {R"("{path}")"}};
  const auto task = fill_in(pattern, {{"path", R"(C:\temp)"}, {"list", R"(["a"])"}}, 0);
  ASSERT_TRUE(task) << task.error().message;
  EXPECT_EQ(task->inputs, R"({"\"": "C:\\temp", "all": ["a"]})");
  EXPECT_EQ(task->argv, Row{R"("C:\temp")"});
}

}  // namespace
}  // namespace vcp::cli
