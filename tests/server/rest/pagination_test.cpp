// SPDX-License-Identifier: Apache-2.0
#include "rest/pagination.hpp"

#include <gtest/gtest.h>

#include "vcp/base/ids.hpp"

namespace vcp::rest {
namespace {

/// Offers the pager one item for each digit. The digit is also the item's position and commit.
http::Response page_of_digits(Pager& pager, std::string_view digits) {
  for (const char digit : digits) {
    if (pager.end_if_full()) break;
    const std::string item(1, digit);
    pager.add(item, item, std::stoull(item));
  }
  http::Request request;
  request.path = "/list";
  request.query = "cursor=30&limit=2";
  return pager.response(request);
}

TEST(Pager, AnEmptyListHasNoCursor) {
  Pager pager(2);
  EXPECT_EQ(page_of_digits(pager, "").body, R"({"items":[],"next_cursor":null})");
}

TEST(Pager, AFullLastPageHasNoCursor) {
  Pager pager(2);
  const http::Response page = page_of_digits(pager, "12");
  EXPECT_EQ(page.body, R"({"items":[1,2],"next_cursor":null})");
  EXPECT_TRUE(page.headers.empty());
}

TEST(Pager, TheNextPageFollowsTheLastItemThatFits) {
  Pager pager(2);
  const http::Response page = page_of_digits(pager, "219");
  EXPECT_EQ(page.body, R"({"items":[2,1],"next_cursor":"31"})");
  ASSERT_EQ(page.headers.size(), 1U);
  EXPECT_EQ(page.headers[0].second, R"(</list?limit=2&cursor=31>; rel="next")");
  EXPECT_EQ(pager.commit(), 2U);
}

TEST(Pager, APageThatReachesItsSizeEndsBeforeTheCursorThatWasGiven) {
  Pager pager(9, 4);
  pager.continue_at("7");
  EXPECT_EQ(page_of_digits(pager, "123").body, R"({"items":[1,2],"next_cursor":"32"})");
}

TEST(Page, ACursorMayBeAbsentButNotMalformed) {
  const Page first;
  EXPECT_FALSE(first.id<TaskId>().value().has_value());
  const Page later{.cursor = TaskId().to_string()};
  EXPECT_TRUE(later.id<TaskId>().value() == TaskId());
  const Page malformed{.cursor = "x"};
  EXPECT_EQ(malformed.id<TaskId>().error().fields.at(0).pointer, "?cursor");
}

}  // namespace
}  // namespace vcp::rest
