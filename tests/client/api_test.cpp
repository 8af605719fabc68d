// SPDX-License-Identifier: Apache-2.0
#include "vcp/client/api.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scripted_server.hpp"
#include "vcp/client/blocking.hpp"

namespace vcp::client {
namespace {

using testing::api_answer;
using testing::api_refusal;
using testing::http_answer;
using testing::ScriptedServer;

const std::string kBusy = http_answer("503 Service Unavailable", "");
const std::string kFine = api_answer("200 OK", "fine");

class ApiTest : public ::testing::Test {
 protected:
  void serve(std::deque<std::string> answers, int attempts) {
    server_ = std::make_unique<ScriptedServer>(std::move(answers));
    auto http = Http::open(io_, *parse_url(server_->url()));
    ASSERT_TRUE(http);
    http_ = std::move(*http);
    Retries retries{.attempts = attempts,
                    .first_wait = std::chrono::milliseconds(1),
                    .longest_wait = std::chrono::milliseconds(1)};
    api_ = std::make_unique<Api>(io_, *http_, "secret", random_, retries);
  }

  Result<Response> call(Request request) { return wait_for(io_, api_->call(std::move(request))); }

  void TearDown() override {
    api_.reset();
    http_.reset();
  }

  asio::io_context io_{1};
  SeededRandom random_{1};
  std::unique_ptr<ScriptedServer> server_;
  std::unique_ptr<Http> http_;
  std::unique_ptr<Api> api_;
};

TEST_F(ApiTest, CallsStandUnderTheBasePath) {
  serve({kFine}, 1);
  auto response = call({.target = "/tasks"});
  ASSERT_TRUE(response);
  EXPECT_EQ(response->body, "fine");
  EXPECT_TRUE(server_->requests().at(0).starts_with("GET /api/v1/tasks HTTP/1.1\r\n"));
}

TEST_F(ApiTest, AGetIsTriedAgainWhenTheServerIsBusy) {
  serve({kBusy, kBusy, kFine}, 3);
  EXPECT_TRUE(call({.target = "/"}));
}

TEST_F(ApiTest, GivesUpAfterTheLastAttempt) {
  serve({kBusy, kBusy, kFine}, 2);
  auto response = call({.target = "/"});
  ASSERT_FALSE(response);
  EXPECT_EQ(response.error().code, Code::unavailable);
}

TEST_F(ApiTest, APostWithoutAKeyIsNotTriedAgain) {
  serve({kBusy, kFine}, 3);
  EXPECT_FALSE(call({.verb = Verb::post, .target = "/"}));
  EXPECT_EQ(server_->requests().size(), 1U);
}

TEST_F(ApiTest, APostWithAKeyIsTriedAgainUnderTheSameKey) {
  serve({kBusy, kFine}, 3);
  EXPECT_TRUE(call({.verb = Verb::post, .target = "/", .idempotency_key = "k"}));
  EXPECT_EQ(server_->requests().at(0), server_->requests().at(1));
}

TEST_F(ApiTest, ARefusalIsNotTriedAgain) {
  serve({api_refusal("404 Not Found", "not_found"), kFine}, 3);
  auto response = call({.target = "/"});
  ASSERT_FALSE(response);
  EXPECT_EQ(response.error().code, Code::not_found);
}

TEST_F(ApiTest, WhatAProxySaysInItsPlaceIsTriedAgain) {
  serve({http_answer("404 Not Found", "404 page not found"),
         http_answer("200 OK", "<title>Log in</title>", "Content-Type: text/html\r\n"), kFine},
        3);
  auto response = call({.target = "/"});
  ASSERT_TRUE(response);
  EXPECT_EQ(response->body, "fine");
}

TEST_F(ApiTest, AnAnswerOfSomebodyElseIsNoRefusal) {
  serve({http_answer("401 Unauthorized", "who are you?")}, 1);
  auto response = call({.target = "/"});
  ASSERT_FALSE(response);
  EXPECT_EQ(response.error().code, Code::unavailable);
  EXPECT_THAT(response.error().message, ::testing::HasSubstr("401: who are you?"));
}

TEST_F(ApiTest, ARedirectElsewhereIsNotTriedAgainAndNoRefusal) {
  serve({http_answer("302 Found", "", "Location: http://login.example.org/\r\n"), kFine}, 3);
  auto response = call({.target = "/"});
  ASSERT_FALSE(response);
  EXPECT_EQ(response.error().code, Code::unavailable);
}

TEST_F(ApiTest, WhyTheSinkWantedNoMoreIsKept) {
  serve({kFine}, 3);
  const Sink full = [](std::string_view) -> Result<> { return fail(Code::too_large, "no room"); };
  const auto response = wait_for(io_, api_->call({.target = "/blob"}, full));
  ASSERT_FALSE(response);
  EXPECT_EQ(response.error().code, Code::too_large);
  EXPECT_EQ(response.error().message, "no room");
}

TEST_F(ApiTest, AServerThatAsksForALongWaitIsNotTriedAgain) {
  serve({api_refusal("429 Too Many Requests", "rate_limited", "Retry-After: 3600\r\n"), kFine}, 3);
  auto response = call({.target = "/"});
  ASSERT_FALSE(response);
  EXPECT_EQ(response.error().code, Code::rate_limited);
}

}  // namespace
}  // namespace vcp::client
