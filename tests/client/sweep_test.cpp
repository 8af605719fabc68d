// SPDX-License-Identifier: Apache-2.0
#include "cli/sweep.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "cli/csv.hpp"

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
  EXPECT_EQ(csv->rows, (Values{{"0.5", "a;\"b\""}, {"-1.25", "x"}}));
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

TEST(ReadCsv, ReadsNumbersAsPeopleSeeThem) {
  const auto csv = read_csv("a,b\n\u22120.5,12\u00A0000\n\u2212,10\u00A0m\n");
  ASSERT_TRUE(csv) << csv.error().message;
  EXPECT_EQ(csv->rows, (Values{{"-0.5", "12000"}, {"\u2212", "10\u00A0m"}}));
  EXPECT_EQ(read_csv("a;b\n1\u202F234,5;x\n")->rows, (Values{{"1234.5", "x"}}));
  EXPECT_EQ(read_csv("a\n0,5\n2\n")->rows, (Values{{"0.5"}, {"2"}}));
}

TEST(ReadCsv, TakesTextThatBeginsLikeANumber) {
  const auto csv = read_csv("title\n\"1,001. The nights\"\n");
  ASSERT_TRUE(csv) << csv.error().message;
  EXPECT_EQ(csv->rows, (Values{{"1,001. The nights"}}));
}

TEST(ReadCsv, GuessesNoNumbers) {
  EXPECT_EQ(refusal("a,b\n\"1,234.5\",2\n"),
            "line 2: a: write '1,234.5' without separators of thousands");
  EXPECT_EQ(refusal("a\tb\n12,000\t2\n"),
            "line 2: a: '12,000' may have a decimal comma or a separator of thousands: write the "
            "number with a point, or without the comma");
  // A list, perhaps.
  const auto csv = read_csv("a,b\n\"64,64\",1\n\"128,256\",2\n");
  EXPECT_EQ(csv->rows, (Values{{"64,64", "1"}, {"128,256", "2"}}));
  EXPECT_EQ(
      csv->doubt,
      "line 3: a is passed on as '128,256'; if that is one number, write it without the comma");
}

TEST(ReadCsv, FindsTheTableInItsFile) {
  const Values rows{{"1", "2"}};
  EXPECT_EQ(read_csv("sep=;\r\na;b\r\n1;2\r\n")->rows, rows);
  EXPECT_EQ(read_csv("My points\n\na;b\n1;2\n")->rows, rows);
  EXPECT_EQ(read_csv("My points,\na,b\n1,2\n")->names, (Row{"a", "b"}));
  EXPECT_EQ(read_csv("a,b\r1,2\r")->rows, rows);
  EXPECT_EQ(refusal("made,2026,x\na,b\n1,2\n"),
            "line 2: has 2 cells, and the first row has 3: it must have the names of the columns");
}

TEST(ReadCsv, NamesTheLineThatIsWrong) {
  EXPECT_EQ(refusal("a,b\n1,2\n\n1\n"), "line 4: has 1 cells, and the first row has 2");
  EXPECT_EQ(refusal("a;b\n\"x\ny\";1\n1.234,5;2\n"),
            "line 4: a: write '1.234,5' without separators of thousands");
  EXPECT_EQ(refusal("a,a\n1,2\n"), "line 1: several columns are called 'a'");
  EXPECT_EQ(refusal("a,,b\n1,2,3\n"), "line 1: column 2 has no name");
  EXPECT_EQ(refusal("a\n\"1\n"), "line 2: a quote is not closed");
  EXPECT_EQ(refusal("a\n\"1\"2\n"), "line 2: there is text behind a closing quote");
  EXPECT_EQ(refusal("a\n1\nk\xfchl\n"), "line 3: is not UTF-8; save the table as \"CSV UTF-8\"");
  EXPECT_EQ(refusal("a,b\n"), "has no rows below the names of the columns");
}

TEST(AppendCsv, WritesWhatCanBeReadBack) {
  std::string text;
  append_csv(text, {"a", "b"});
  append_csv(text, {"x,\"y\"", "two\nlines"});
  EXPECT_EQ(text, "a,b\n\"x,\"\"y\"\"\",\"two\nlines\"\n");
  EXPECT_EQ(read_csv(text)->rows, (Values{{"x,\"y\"", "two\nlines"}}));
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

TEST(FillIn, PutsValuesInPlaceOfTheirNames) {
  const Parameters parameters{{"alpha", "0.1"}, {"Learning rate", "3"}};
  EXPECT_EQ(fill_in("--alpha={alpha} {Learning rate} #{index}", parameters, 7).value(),
            "--alpha=0.1 3 #7");
  EXPECT_EQ(fill_in(R"({"a": {alpha}, "b": {}})", parameters, 0).value(), R"({"a": 0.1, "b": {}})");
  EXPECT_EQ(fill_in("{", parameters, 0).value(), "{");
  EXPECT_EQ(fill_in("{alhpa}", parameters, 0).error().message,
            "there is no parameter 'alhpa'; there are alpha, Learning rate");
}

}  // namespace
}  // namespace vcp::cli
