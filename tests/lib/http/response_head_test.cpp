// SPDX-License-Identifier: Apache-2.0
#include "response_head.hpp"

#include <gtest/gtest.h>

#include "request_id.hpp"

namespace vcp::http {
namespace {

// The example of RFC 9110, section 5.6.7.
TEST(ResponseHead, HasItsOwnDateAsImfFixdate) {
  std::string out;
  append_head(out, Response{.status = 204}, {}, {.date = 784111777});
  EXPECT_TRUE(out.ends_with("Date: Sun, 06 Nov 1994 08:49:37 GMT\r\n\r\n"));
  append_head(out, Response{.status = 204}, {}, {.date = 0});
  EXPECT_TRUE(out.ends_with("Date: Thu, 01 Jan 1970 00:00:00 GMT\r\n\r\n"));
}

TEST(ResponseHead, AFieldCannotEndItself) {
  std::string out;
  const Response response{.headers = {{"Location", "/a\r\nSet-Cookie: b"}}};
  append_head(out, response, {.length = 0}, {});
  EXPECT_NE(out.find("Location: /a  Set-Cookie: b\r\n"), std::string::npos);
}

TEST(ResponseHead, NoLengthWhereThereIsNoBody) {
  std::string out;
  append_head(out, Response{.status = 204}, {.length = 0}, {});
  EXPECT_EQ(out, "HTTP/1.1 204 No Content\r\nDate: Thu, 01 Jan 1970 00:00:00 GMT\r\n\r\n");
}

TEST(ResponseHead, SaysHowTheConnectionGoesOn) {
  std::string out;
  append_head(out, Response{.status = 204}, {}, {.keep_alive = false});
  EXPECT_TRUE(out.ends_with("Connection: close\r\n\r\n"));
  append_head(out, Response{.status = 204}, {}, {.announce_keep_alive = true});
  EXPECT_TRUE(out.ends_with("Connection: keep-alive\r\n\r\n"));
}

TEST(Etag, MatchesWeaklyInAList) {
  EXPECT_TRUE(etag_matches("\"a\"", "\"a\""));
  EXPECT_TRUE(etag_matches("\"b\", W/\"a\"", "\"a\""));
  EXPECT_TRUE(etag_matches("*", "\"a\""));
  EXPECT_FALSE(etag_matches("", "\"a\""));
  EXPECT_FALSE(etag_matches("\"b\"", "\"a\""));
  EXPECT_FALSE(etag_matches("a", "\"a\""));
}

TEST(RequestIds, DifferByConnection) {
  SeededRandom random(1);
  RequestIds ids(random);
  const std::string first = ids.next_connection();
  EXPECT_EQ(first.find_first_not_of("0123456789abcdef"), 16U);
  EXPECT_NE(first, ids.next_connection());
}

}  // namespace
}  // namespace vcp::http
