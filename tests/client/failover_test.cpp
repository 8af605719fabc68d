// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>

#include "scripted_server.hpp"
#include "vcp/client/api.hpp"
#include "vcp/client/blocking.hpp"
#include "vcp/client/session.hpp"

namespace vcp::client {
namespace {

using testing::api_answer;
using testing::api_refusal;
using testing::http_answer;
using testing::ScriptedServer;

/// The start of a response with ten bytes, after which the connection is closed.
std::string cut_off_after(const std::string& start,
                          const std::string& media_type = "application/octet-stream") {
  return "HTTP/1.1 200 OK\r\nContent-Length: 10\r\nContent-Type: " + media_type + "\r\n\r\n" +
         start + "<close>";
}

class FailoverTest : public ::testing::Test {
 protected:
  void serve(std::deque<std::string> first, std::deque<std::string> second) {
    first_ = std::make_unique<ScriptedServer>(std::move(first));
    second_ = std::make_unique<ScriptedServer>(std::move(second));
  }

  [[nodiscard]] std::string urls() const { return first_->url() + "," + second_->url(); }

  Result<Response> call_once(Request request) {
    asio::io_context io{1};
    SeededRandom random{1};
    const auto http = Http::open(io, *parse_urls(urls()));
    Api api(io, **http, "secret", random);
    return wait_for(io, api.call(std::move(request)));
  }

  Result<> download() {
    const auto session = Session::open({.server = urls(), .ca_file = {}, .token = {}});
    return (*session)->download("/a", [this](std::string_view part) -> Result<> {
      received_ += part;
      return {};
    });
  }

  std::unique_ptr<ScriptedServer> first_;
  std::unique_ptr<ScriptedServer> second_;
  std::string received_;
};

TEST_F(FailoverTest, OneAttemptAsksEachServer) {
  serve({http_answer("502 Bad Gateway", "")}, {api_answer("200 OK", "fine")});
  const auto response = call_once({.target = "/"});
  ASSERT_TRUE(response);
  EXPECT_EQ(response->body, "fine");
}

TEST_F(FailoverTest, TheErrorHasTheReasonOfEachServer) {
  serve({http_answer("502 Bad Gateway", "")}, {api_refusal("503 Unavailable", "unavailable")});
  const auto response = call_once({.target = "/"});
  ASSERT_FALSE(response);
  EXPECT_EQ(response.error().message, first_->url() + " answered, but it is not a coordinator: " +
                                          "502; " + second_->url() + ": why");
}

TEST_F(FailoverTest, ARefusalIsNotSentToTheNextServer) {
  serve({api_refusal("403 Forbidden", "forbidden")}, {api_answer("200 OK", "fine")});
  EXPECT_FALSE(call_once({.target = "/"}));
  EXPECT_TRUE(second_->requests().empty());
}

TEST_F(FailoverTest, APostWithoutAKeyIsNotSentToTheNextServer) {
  serve({http_answer("504 Gateway Timeout", "")}, {api_answer("200 OK", "fine")});
  EXPECT_FALSE(call_once({.verb = Verb::post, .target = "/"}));
  EXPECT_TRUE(second_->requests().empty());
}

TEST_F(FailoverTest, AnAnswerThatIsTooLargeIsNotAskedOfTheNextServer) {
  serve({api_answer("200 OK", "too long")}, {api_answer("200 OK", "too long")});
  const auto response = call_once({.target = "/", .max_body_bytes = 4});
  ASSERT_FALSE(response);
  EXPECT_EQ(response.error().code, Code::too_large);
  EXPECT_TRUE(second_->requests().empty());
}

TEST_F(FailoverTest, AnErrorPageThatIsTooLargeLeadsToTheNextServer) {
  serve({http_answer("502 Bad Gateway", "too long")}, {api_answer("200 OK", "fine")});
  EXPECT_TRUE(call_once({.target = "/", .max_body_bytes = 4}));
}

TEST_F(FailoverTest, ADownloadThatIsTooLargeIsNotResumed) {
  const std::string large = api_answer("200 OK", std::string(300'000, 'x'));
  serve({large, large}, {large});
  const auto session = Session::open({.server = urls(), .ca_file = {}, .token = {}});
  const Sink ignore = [](std::string_view) -> Result<> { return {}; };
  const Result<> done = (*session)->download("/a", ignore, std::chrono::seconds(60), 200'000);
  ASSERT_FALSE(done);
  EXPECT_EQ(done.error().code, Code::too_large);
  EXPECT_EQ(first_->requests().size(), 1U);
  EXPECT_TRUE(second_->requests().empty());
}

TEST_F(FailoverTest, ARepeatedDeleteSaysThatItMayHaveWorked) {
  serve({"<close>"}, {api_refusal("404 Not Found", "not_found")});
  const auto response = call_once({.verb = Verb::del, .target = "/"});
  ASSERT_FALSE(response);
  EXPECT_EQ(response.error().code, Code::not_found);
  EXPECT_THAT(response.error().message, ::testing::HasSubstr("may have deleted it"));
}

TEST_F(FailoverTest, ADownloadThatBreaksOffGivesEachByteOnce) {
  serve({cut_off_after("0123"), cut_off_after("0123456")},
        {cut_off_after("01"), api_answer("200 OK", "0123456789")});
  EXPECT_TRUE(download());
  EXPECT_EQ(received_, "0123456789");
}

TEST_F(FailoverTest, ADownloadIsNotContinuedWithOtherContent) {
  serve({cut_off_after("0123")}, {api_answer("200 OK", "012x456789")});
  EXPECT_FALSE(download());
  EXPECT_EQ(received_, "0123");
}

TEST_F(FailoverTest, ADownloadIsNotContinuedWithShorterContent) {
  serve({cut_off_after("0123")}, {api_answer("200 OK", "01")});
  EXPECT_FALSE(download());
}

TEST_F(FailoverTest, AnEventStreamIsLeftToItsReader) {
  serve({cut_off_after("id: 1", "text/event-stream")}, {api_answer("200 OK", "id: 1 and 2")});
  EXPECT_FALSE(download());
  EXPECT_TRUE(second_->requests().empty());
}

}  // namespace
}  // namespace vcp::client
