// SPDX-License-Identifier: Apache-2.0
#include "base/csv/csv_values.hpp"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

namespace vcp::cli {
namespace {

struct TableReading {
  std::string first_column = {};  ///< with a bar after each cell
  std::string messages = {};      ///< the warnings or the error
};

TableReading read_table(std::string_view text) {
  Csv csv = read_csv(text).value();
  drop_row_numbers(csv);
  const auto warnings = read_numbers(csv);
  if (!warnings) return {.messages = warnings.error().message};
  TableReading reading;
  for (const auto& row : csv.rows) reading.first_column += row.front() + "|";
  for (const std::string& warning : *warnings) reading.messages += warning + "\n";
  for (const std::string& warning : find_odd_rows(csv)) reading.messages += warning + "\n";
  return reading;
}

/// Expects these cells, and a message that begins with `message`, or none if that is empty.
void expect_table(std::string_view text, std::string_view cells, std::string_view message = {}) {
  const TableReading reading = read_table(text);
  EXPECT_EQ(reading.first_column, cells) << text;
  EXPECT_EQ(message.empty() ? reading.messages : reading.messages.substr(0, message.size()),
            message)
      << text;
}

TEST(ReadCsv, KeepsAQuotedEmptyCellOfASingleColumn) {
  expect_table("a\n0.1\n\"\"\n\n0.3\n", "0.1||0.3|", "line 3: a is passed on as ''");
  expect_table("\"Title\"\n\"\"\n\"a\",\"b\"\n1,2\n\"\",\"\"\n", "1|");
}

TEST(DropRowNumbers, DropsWhatPandasAndRWriteByDefault) {
  expect_table(",a,b\n0,x,1\n1,y,2\n", "x|y|");
  expect_table("\"\",\"a\"\n\"1\",0.5\n\"2\",1.5\n", "0.5|1.5|");
  expect_table(",a\n,x\n,y\n", "x|y|");
}

TEST(DropRowNumbers, KeepsLabelsAndNamedColumns) {
  expect_table(",a\nnorth,x\nsouth,y\n", "north|south|");
  expect_table(",a\n0,x\n7,y\n", "0|7|");
  expect_table("seed,a\n0,x\n1,y\n", "0|1|");
  EXPECT_EQ(read_csv(",a\nnorth,x\n").value().names.front(), kRowName);
}

TEST(ReadNumbers, ReadsNumbersAsPeopleSeeThem) {
  expect_table("a,b\n\u22120.5,x\n12\u00A0000,y\n", "-0.5|12000|");
  expect_table("a,b\n\u2212,x\n10\u00A0m,y\n", "\u2212|10\u00A0m|");
  expect_table("a;b\n1\u202F234,5;x\n1,5E-05;y\n-2,5e3;z\n", "1234.5|1.5E-05|-2.5e3|");
  expect_table("title\n\"1,001. The nights\"\n", "1,001. The nights|");
}

TEST(ReadNumbers, WarnsWhereADecimalCommaMayBeAList) {
  const std::string_view warning = "line 2: a '64,32' is read as the number 64.32";
  expect_table("a\tb\n64,32\tx\n", "64.32|", warning);
  expect_table("a\n64,32\n2\n", "64.32|2|", warning);
  expect_table("a;b\n64,32;0.5\n", "64.32|", warning);
  expect_table("a;b\n64,32;1\nwide;2\ndeep;3\n", "64.32|wide|deep|", warning);
  expect_table("a\n1,5E-05\n", "1.5E-05|", "line 2: a '1,5E-05' is read");
}

TEST(ReadNumbers, LeavesListsAlone) {
  expect_table("a\tb\n64,32\tx\n128,64,32\ty\n", "64,32|128,64,32|", "line 2: a is passed on");
  expect_table("a,b\n\"64,32\",x\n", "64,32|");
  expect_table("a,b\n\"1,2\",x\n\"1,2,3\",y\n", "1,2|1,2,3|");
}

TEST(ReadNumbers, WarnsOfNumbersThatItPassesOn) {
  expect_table("a,b\n\"64,64\",1\n\"128,256\",2\n", "64,64|128,256|",
               "line 3: a is passed on as '128,256'; if that is one number, write it without");
  expect_table("a,b\n\"0,5\",x\n", "0,5|", "line 2: a is passed on as '0,5'");
  expect_table("a;b\n12.000;0,5\n", "12.000|", "line 2: a is passed on as '12.000'");
  expect_table("a;b\n1.125;0.5\n", "1.125|");
}

TEST(ReadNumbers, WarnsOfFormattedCells) {
  for (const std::string cell :
       {"5%", "0,5 %", "$12", "12 \u20AC", "(1.25)", "1.25-", "12 000", "1'234.5", "\"x\""}) {
    expect_table("a;b\n " + cell + ";x\n", cell + "|", "line 2: a is passed on as '" + cell);
  }
  expect_table("a;b\n2024-02-01;x\n64 32;y\n-;z\n", "2024-02-01|64 32|-|");
}

TEST(ReadNumbers, GuessesNoSeparatorsOfThousands) {
  expect_table("a,b\n\"1,234.5\",2\n", "",
               "line 2: a: write '1,234.5' without thousands separators");
  expect_table("a;b\n\"x\ny\";1\n1.234,5;2\n", "", "line 4: a: write '1.234,5' without");
  expect_table("a\tb\n12,000\t2\n", "", "line 2: a: '12,000' may have a decimal comma or");
}

TEST(FindOddRows, WarnsOfTotalsAndKeepsThem) {
  expect_table("a,b\nx,1\nTotal:,1\n", "x|Total:|", "line 3: 'Total:' looks like a row of totals");
  expect_table("a,b\nx,1\ny,3\nAverage,2\n", "x|y|Average|", "line 4: 'Average' looks like");
  expect_table("a,b\nx,1\ny,3\n,4\n", "x|y||", "line 4: looks like a row of totals");
  expect_table("a;b\nx;0,1\ny;0,2\nz;0,4\nyht.;0,7\n", "x|y|z|yht.|", "line 5: 'yht.' looks like");
}

TEST(FindOddRows, AHugeNumberIsNoTotal) {
  expect_table("a,b\nBern,1\nBasel,2\nGenf,5\nChur,1e400\n", "Bern|Basel|Genf|Chur|");
}

TEST(FindOddRows, TakesOrdinaryRowsAsTheyAre) {
  expect_table("a,b\n1,10\n2,20\n3,30\n", "1|2|3|");
  expect_table("a,b\nmean,1\nsum,1\nmax,1\n", "mean|sum|max|");
  expect_table("a\n0\n0\n0\n0\n", "0|0|0|0|");
}

TEST(FindOddRows, WarnsOfHeadingsAndTextAmongNumbers) {
  expect_table("a,b\nx,y\na,b\n", "x|a|", "line 3: repeats the column names");
  expect_table("a,b\n1,x\n#N/A,y\n5,z\n", "1|#N/A|5|", "line 3: a is passed on as '#N/A'");
}

}  // namespace
}  // namespace vcp::cli
