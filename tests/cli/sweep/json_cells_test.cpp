// SPDX-License-Identifier: Apache-2.0
#include "base/csv/json_cells.hpp"

#include <gtest/gtest.h>

#include <cstddef>
#include <string>

namespace vcp::cli {
namespace {

TEST(JsonCells, KeepTheSpellingOfValues) {
  const JsonCells expected{{"n", "12345678901234567890.10"},
                           {"text", "007 \"NaN\""},
                           {"none", ""},
                           {"list", "[1, true]"}};
  EXPECT_EQ(json_cells(R"( {"n": 12345678901234567890.10, "text": "007 \"NaN\"", "none": null,
                            "list": [1, true]})"),
            expected);
}

TEST(JsonCells, NameNestedMembersByTheirPath) {
  const JsonCells expected{{"fit.slope", "2"}, {"fit.errors", "{}"}};
  EXPECT_EQ(json_cells(R"({"fit": {"slope": 2, "errors": {}}})"), expected);
}

TEST(JsonCells, AcceptTheNumbersThatPythonWrites) {
  const JsonCells expected{{"a", "NaN"}, {"b", "-Infinity"}, {"c", "[Infinity]"}};
  EXPECT_EQ(json_cells(R"({"a": NaN, "b": -Infinity, "c": [Infinity]})"), expected);
}

TEST(JsonCells, AreAbsentUnlessTheTextIsOneObjectWithUniqueNames) {
  for (const char* text :
       {"", "text", "[1]", "{", "{}\n{}", R"({"a": 1, "a": 2})", R"({"a.b": 1, "a": {"b": 2}})"}) {
    EXPECT_FALSE(json_cells(text)) << text;
  }
}

TEST(JsonCells, AreAbsentIfTheyAreTooMany) {
  std::string text = "{";
  for (std::size_t i = 0; i < kMaxJsonColumns; ++i) text += '"' + std::to_string(i) + "\":0,";
  EXPECT_FALSE(json_cells(text + R"("last":0})"));
  text.back() = '}';
  EXPECT_TRUE(json_cells(text));
}

}  // namespace
}  // namespace vcp::cli
