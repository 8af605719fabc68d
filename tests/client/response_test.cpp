// SPDX-License-Identifier: Apache-2.0
#include "vcp/client/response.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "vcp/base/cause.hpp"

namespace vcp::client {
namespace {

Response problem(unsigned status, std::string body) {
  return {.status = status, .content_type = "application/problem+json", .body = std::move(body)};
}

TEST(Answer, ARefusalHasItsMessageAndFields) {
  auto error = api_error_of(
      problem(422, R"({"type":"about:blank","title":"Unprocessable Content","status":422,
               "detail":"two fields are bad",
               "errors":[{"pointer":"/a","detail":"missing"},{"pointer":"/b","detail":"too long"}],
               "error":"invalid","message":"two fields are bad"})"));
  ASSERT_TRUE(error);
  EXPECT_EQ(error->code, Code::invalid);
  EXPECT_EQ(error->message, "two fields are bad");
  EXPECT_THAT(error->fields,
              ::testing::ElementsAre(FieldError{"/a", "missing"}, FieldError{"/b", "too long"}));
}

TEST(Answer, OnlyARefusalWithoutACauseIsRecognisedByItsWords) {
  const auto cause_in = [](const std::string& members) {
    const std::string body = R"({"status":404,"error":"not_found",)" + members + "}";
    return cause_of(api_error_of(problem(404, body)).value());
  };
  EXPECT_EQ(cause_in(R"("message":"other words","cause":"ambiguous_id")"), Cause::ambiguous_id);
  EXPECT_EQ(cause_in(R"("message":"several ids begin with 1")"), Cause::ambiguous_id);
  EXPECT_EQ(cause_in(R"("message":"the manifest belongs to another circuit: it")"),
            Cause::circuit_mismatch);
  EXPECT_FALSE(cause_in(R"("message":"several ids begin with 1","cause":"of_a_later_release")"));
  EXPECT_FALSE(cause_in(R"("message":"no file several ids begin with 1")"));
}

TEST(Answer, OthersHaveProblemsToo) {
  EXPECT_FALSE(api_error_of(problem(404, R"({"type":"about:blank","title":"A","status":404})")));
  EXPECT_FALSE(api_error_of(problem(404, R"({"error":"not_found","message":"a","status":400})")));
  EXPECT_FALSE(api_error_of(problem(404, "404 page not found")));
  EXPECT_FALSE(api_error_of({.status = 404,
                             .content_type = "application/json",
                             .body = R"({"error":"not_found","message":"a","status":404})"}));
}

TEST(Answer, ALoginPageIsNoSuccess) {
  EXPECT_TRUE(is_success({.status = 200, .content_type = "application/json"}));
  EXPECT_TRUE(is_success({.status = 200, .content_type = "text/plain; charset=utf-8"}));
  EXPECT_TRUE(is_success({.status = 204}));
  EXPECT_FALSE(is_success({.status = 200, .content_type = "text/html; charset=utf-8"}));
  EXPECT_FALSE(is_success({.status = 200}));
  EXPECT_FALSE(is_success({.status = 302, .content_type = "application/json"}));
}

TEST(Answer, IsDescribedInOneLineOfPlainText) {
  EXPECT_EQ(describe({.status = 502}), "502");
  EXPECT_EQ(describe({.status = 404, .body = "404 page not found\nsecond"}),
            "404: 404 page not found");
  EXPECT_EQ(describe({.status = 200, .body = "<html>\n<title>Hotel Wi-Fi</title>"}),
            "200: Hotel Wi-Fi");
  EXPECT_EQ(describe({.status = 500, .body = "<html><h1>"}), "500");
  EXPECT_EQ(describe({.status = 500, .body = "a\x1b[31mb"}), "500: a[31mb");
}

}  // namespace
}  // namespace vcp::client
