// SPDX-License-Identifier: Apache-2.0
#include "rest/parameter.hpp"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

namespace vcp::rest {
namespace {

constexpr Parameter kCount{"count", param::Integer{.least = 1, .greatest = 9, .fallback = 3}, ""};
constexpr Parameter kLabel{"label", param::String{.may_be_empty = false}, ""};

Query query_of(std::string_view text, std::string_view only_with = {}) {
  http::Request request;
  request.query = text;
  return {request, {.known = {"count", "label"}, .repeatable = "label", .only_with = {only_with}}};
}

TEST(QueryParameter, HasTheSameBoundsAndDefaultInItsParserAndItsSchema) {
  EXPECT_EQ(query_of("").get(kCount).value(), 3);
  EXPECT_EQ(query_of("count=9").get(kCount).value(), 9);
  EXPECT_EQ(query_of("count=10").get(kCount).error().fields.at(0),
            (FieldError{"?count", "must be an integer from 1 to 9"}));
  EXPECT_EQ(kCount.type.schema().json().dump(),
            R"({"type":"integer","minimum":1,"maximum":9,"default":3})");
}

TEST(QueryParameter, WithoutADefaultIsOptionalUnlessRequired) {
  EXPECT_FALSE(query_of("").get(kLabel).value().has_value());
  EXPECT_EQ(query_of("").require(kLabel).error().fields.at(0).detail, "must not be empty");
}

TEST(QueryParameter, ThatIsRepeatableKeepsItsValuesInOrder) {
  const Query query = query_of("label=b&count=1&label=a");
  EXPECT_EQ(query.all(kLabel).value(), (std::vector<std::string_view>{"b", "a"}));
}

TEST(QueryParameter, ThatIsUnknownIsReportedBeforeABadValue) {
  EXPECT_EQ(query_of("count=x&other=1").get(kCount).error().fields.at(0),
            (FieldError{"?other", "unknown parameter"}));
}

TEST(QueryParameter, ThatIsUnknownIsIgnoredUnlessALenientQueryMentionsAKnownOne) {
  EXPECT_TRUE(query_of("other=1", "count").check());
  EXPECT_FALSE(query_of("other=1&count=2", "count").check());
}

}  // namespace
}  // namespace vcp::rest
