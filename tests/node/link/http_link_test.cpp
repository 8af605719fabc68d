// SPDX-License-Identifier: Apache-2.0
#include "vcp/node/http_link.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>
#include <future>

#include "client/scripted_server.hpp"
#include "node/temporary_directory.hpp"
#include "vcp/client/blocking.hpp"

namespace vcp::node {
namespace {

using testing::api_answer;
using testing::api_refusal;
using ::testing::HasSubstr;
using ::testing::Not;

const std::string kRegistered = api_answer("201 Created", R"({"node_id":"n","node_token":"own"})");
const std::string kKnown = api_answer("200 OK", R"({"node_id":"n"})");
const std::string kNoToken = api_refusal("401 Unauthorized", "unauthenticated");

class HttpLinkTest : public ::testing::Test {
 protected:
  void open(std::deque<std::string> answers, const std::string& join_token = "join") {
    link_.reset();
    server_ = std::make_unique<testing::ScriptedServer>(std::move(answers));
    auto link = HttpLink::open(io_,
                               {.coordinators = {*client::parse_url(server_->url())},
                                .node_id = given_id_,
                                .host_name = host_,
                                .join_token = join_token,
                                .data_dir = directory_.path()},
                               random_);
    ASSERT_TRUE(link);
    link_ = std::move(*link);
  }

  Result<std::string> register_node() {
    return client::wait_for(io_, link_->register_node(registration_));
  }

  /// Begins to send an update, as the thread of a worker does.
  std::future<Result<>> send_update() {
    run_for_a_moment();
    auto sent = std::async(std::launch::async, [this] {
      return link_->send_update({.job_id = "j", .round = 3}, "update", stop_.get_token());
    });
    const auto work = asio::make_work_guard(io_);
    io_.run_one();
    return sent;
  }

  void run_for_a_moment() {
    io_.restart();
    io_.run_for(std::chrono::milliseconds(1));
    io_.restart();
  }

  Result<> result_of(std::future<Result<>> sent) {
    while (sent.wait_for(std::chrono::seconds(0)) != std::future_status::ready) {
      run_for_a_moment();
    }
    return sent.get();
  }

  std::string request(std::size_t index) { return server_->requests().at(index); }

  void TearDown() override { link_.reset(); }

  asio::io_context io_{1};
  testing::TemporaryDirectory directory_;
  SeededRandom random_{1};
  std::stop_source stop_;
  std::string given_id_ = "n";
  std::string host_ = "n";
  Registration registration_{.node_id = "n", .region = "eu", .node_type = "compute"};
  std::unique_ptr<testing::ScriptedServer> server_;
  std::unique_ptr<HttpLink> link_;
};

TEST_F(HttpLinkTest, FirstRegistersWithTheJoinTokenAndKeepsItsOwn) {
  open({kRegistered});
  ASSERT_TRUE(register_node());
  EXPECT_THAT(request(0), HasSubstr("Authorization: Bearer join\r\n"));
  EXPECT_EQ(directory_.read("node.token"), "own\n");
  struct stat status{};
  ASSERT_EQ(stat((directory_.path() / "node.token").c_str(), &status), 0);
  EXPECT_EQ(status.st_mode & 0777, 0600U);
}

TEST_F(HttpLinkTest, KeepsAGivenTokenThatIsTheNodesOwn) {
  open({kKnown}, "own");
  ASSERT_TRUE(register_node());
  EXPECT_EQ(directory_.read("node.token"), "own\n");
}

TEST_F(HttpLinkTest, ALimitThatWasReplacedEndsNoRequest) {
  // One of these delays puts the request between the timer's expiry and its handler.
  for (int turns = 0; turns < 4; ++turns) {
    open({kRegistered});
    link_->cancel_calls_after(std::chrono::milliseconds(0));
    const auto leave = [](HttpLink& link, const Registration& registration,
                          int delay) -> Async<Result<std::string>> {
      const auto executor = co_await asio::this_coro::executor;
      for (int i = 0; i < delay; ++i) co_await asio::post(executor, use_async);
      link.cancel_calls_after(std::chrono::minutes(1));
      auto registered = co_await link.register_node(registration);
      link.cancel_calls_after(std::chrono::milliseconds(0));
      co_return registered;
    };
    EXPECT_TRUE(client::wait_for(io_, leave(*link_, registration_, turns))) << turns;
    io_.restart();
    io_.poll();
  }
}

TEST_F(HttpLinkTest, AfterwardsItsOwnTokenServes) {
  directory_.write("node.token", "own\n");
  open({kKnown}, "");
  ASSERT_TRUE(register_node());
  EXPECT_THAT(request(0), HasSubstr("Authorization: Bearer own\r\n"));
}

TEST_F(HttpLinkTest, JoinsAnewWhenItsOwnTokenServesNoMore) {
  directory_.write("node.token", "old\n");
  open({kNoToken, kRegistered});
  ASSERT_TRUE(register_node());
  EXPECT_THAT(request(1), HasSubstr("Authorization: Bearer join\r\n"));
  EXPECT_EQ(directory_.read("node.token"), "own\n");
}

TEST_F(HttpLinkTest, AnOldCoordinatorGetsTheLastRegistrationWithoutLeaving) {
  directory_.write("node.token", "own\n");
  open({api_refusal("422 Unprocessable Content", "invalid"), kKnown});
  registration_.leaving = true;
  registration_.features = {"files"};
  ASSERT_TRUE(register_node());
  EXPECT_THAT(request(0), HasSubstr(R"("leaving":true)"));
  EXPECT_THAT(request(1), Not(HasSubstr("leaving")));
  EXPECT_THAT(request(1), HasSubstr("files"));
}

TEST_F(HttpLinkTest, ANodeThatWasRemovedDoesNotJoinAgainToLeave) {
  directory_.write("node.token", "old\n");
  open({kNoToken, kRegistered});
  registration_.leaving = true;
  EXPECT_FALSE(register_node());
  EXPECT_EQ(server_->requests().size(), 1U);
}

TEST_F(HttpLinkTest, KeepsItsNameWhateverTheHostIsCalled) {
  given_id_ = "";
  open({kRegistered});
  ASSERT_TRUE(register_node());
  EXPECT_EQ(directory_.read("node.id"), "n\n");
  host_ = "renamed";
  open({kKnown});
  ASSERT_TRUE(register_node());
  EXPECT_THAT(request(0), HasSubstr(R"("node_id":"n")"));
}

TEST_F(HttpLinkTest, ATokenWithoutANameGetsItFromTheCoordinator) {
  given_id_ = "";
  host_ = "renamed";
  directory_.write("node.token", "own\n");
  open({kKnown});
  EXPECT_EQ(register_node(), "n");
  EXPECT_THAT(request(0), Not(HasSubstr("node_id")));
  EXPECT_EQ(directory_.read("node.id"), "n\n");
}

TEST_F(HttpLinkTest, ASecondHostOfTheSameNameIsToldOfTheFlag) {
  given_id_ = "";
  open({api_refusal("409 Conflict", "conflict")});
  const auto refused = register_node();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::conflict);
  EXPECT_THAT(refused.error().message, HasSubstr("--node-id"));
  host_ = "other";
  open({kRegistered});
  ASSERT_TRUE(register_node());
  EXPECT_THAT(request(0), HasSubstr(R"("node_id":"other")")) << "it is not bound to the name";
}

TEST_F(HttpLinkTest, AnotherNameThanItsOwnIsRefused) {
  directory_.write("node.token", "own\n");
  directory_.write("node.id", "other\n");
  const auto refused =
      HttpLink::open(io_, {.node_id = "n", .data_dir = directory_.path()}, random_);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("belongs to node other"));
}

TEST_F(HttpLinkTest, WithoutAnyTokenItSaysSo) {
  open({}, "");
  auto registered = register_node();
  ASSERT_FALSE(registered);
  EXPECT_EQ(registered.error().code, Code::unauthenticated);
}

TEST_F(HttpLinkTest, ARegistrationWhoseAnswerWasLostIsRepeatedUnderItsKeyAfterARestart) {
  open({"<close>"});
  ASSERT_FALSE(register_node());
  std::string lost = request(0);
  open({kRegistered});
  ASSERT_TRUE(register_node());
  auto key = [](const std::string& text) {
    std::size_t at = text.find("Idempotency-Key: ");
    return text.substr(at, text.find("\r\n", at) - at);
  };
  EXPECT_EQ(key(lost), key(request(0)));
  EXPECT_EQ(directory_.read("registration.nonce"), "");
}

TEST_F(HttpLinkTest, AsksForLeases) {
  open({api_answer("200 OK", R"({"leases":[]})")});
  auto leases = client::wait_for(io_, link_->lease(5, std::chrono::seconds(0)));
  ASSERT_TRUE(leases);
  EXPECT_TRUE(request(0).starts_with("POST /api/v1/nodes/n/leases?max=5&wait=0 HTTP/1.1\r\n"));
}

TEST_F(HttpLinkTest, HoldsARetryAfterForAMinuteAtMost) {
  const auto delay_for = [&](const std::string& retry_after) {
    open({testing::http_answer("503 Service Unavailable", "later", retry_after)});
    EXPECT_FALSE(client::wait_for(io_, link_->lease(5, std::chrono::seconds(0))));
    return std::chrono::ceil<std::chrono::minutes>(link_->delay_for_new_work());
  };
  EXPECT_EQ(delay_for(""), std::chrono::minutes(0));
  EXPECT_EQ(delay_for("Retry-After: 50\r\n"), std::chrono::minutes(1));
  EXPECT_EQ(delay_for("Retry-After: 7200\r\n"), std::chrono::minutes(1));
}

TEST_F(HttpLinkTest, OnlyTheCoordinatorCanDelayResults) {
  const auto delays_results = [&](const std::string& answer) {
    open({answer});
    EXPECT_FALSE(client::wait_for(io_, link_->lease(5, std::chrono::seconds(0))));
    return link_->retry_after().count() > 0;
  };
  const std::string header = "Retry-After: 120\r\n";
  EXPECT_TRUE(delays_results(api_refusal("429 Too Many Requests", "rate_limited", header)));
  EXPECT_FALSE(delays_results(testing::http_answer("429 Too Many Requests", "", header)));
  EXPECT_FALSE(delays_results(testing::http_answer("521 Down", "", header)));
}

TEST_F(HttpLinkTest, AHeartbeatEndsOnlyThePauseOfAnOutage) {
  const auto still_delays = [&](const std::string& status) {
    open({testing::http_answer(status, "", "Retry-After: 120\r\n") + "<close>",
          api_answer("200 OK", R"({"node_status":"online","cancelled":[]})")});
    EXPECT_FALSE(client::wait_for(io_, link_->lease(5, std::chrono::seconds(0))));
    const Heartbeat beat;
    EXPECT_TRUE(client::wait_for(io_, link_->heartbeat(beat)));
    return link_->delay_for_new_work().count() > 0;
  };
  EXPECT_FALSE(still_delays("521 Down"));
  EXPECT_TRUE(still_delays("429 Too Many Requests"));
}

TEST_F(HttpLinkTest, HandsInOneResultByItself) {
  open({api_refusal("409 Conflict", "conflict")});
  std::vector<Report> reports(1);
  reports[0].task_id = "t";
  auto settled = client::wait_for(io_, link_->report(reports));
  ASSERT_TRUE(settled);
  EXPECT_EQ(settled->at(0), Settlement::stale);
  EXPECT_TRUE(request(0).starts_with("POST /api/v1/tasks/t/result HTTP/1.1\r\n"));
}

TEST_F(HttpLinkTest, OnlyTheCoordinatorItselfTakesOrRefusesAResult) {
  std::vector<Report> reports(1);
  for (const std::string& answer :
       {testing::http_answer("404 Not Found", "404 page not found"),
        api_answer("200 OK", "<title>Log in</title>", "text/html"), api_answer("200 OK", "{}")}) {
    open({answer});
    auto settled = client::wait_for(io_, link_->report(reports));
    ASSERT_FALSE(settled);
    EXPECT_EQ(settled.error().code, Code::unavailable);
  }
}

TEST_F(HttpLinkTest, HandsInSeveralResultsTogether) {
  open({api_answer("200 OK", "{\"index\":0,\"task_id\":\"a\"}\n{\"index\":1,\"task_id\":\"b\"}\n",
                   "application/x-ndjson")});
  std::vector<Report> reports(2);
  auto settled = client::wait_for(io_, link_->report(reports));
  ASSERT_TRUE(settled);
  EXPECT_EQ(settled->size(), 2U);
  EXPECT_TRUE(request(0).starts_with("POST /api/v1/nodes/n/results HTTP/1.1\r\n"));
  EXPECT_THAT(request(0), HasSubstr("Content-Type: application/x-ndjson\r\n"));
}

Report with_a_cut_log() {
  return {.task_id = "t",
          .log = "startend",
          .log_truncated = true,
          .log_cut = protocol::LogCut{.offset = 5, .omitted_bytes = 7}};
}

TEST_F(HttpLinkTest, AnOldCoordinatorGetsTheCutAsALineOfTheLog) {
  open({api_refusal("422 Unprocessable Content", "invalid"),
        api_answer("200 OK", R"({"task_id":"t"})")});
  const std::vector reports{with_a_cut_log()};
  const auto settled = client::wait_for(io_, link_->report(reports));
  EXPECT_EQ(settled, std::vector{Settlement::accepted});
  EXPECT_THAT(request(0), HasSubstr(R"("log_cut":{"offset":5,"omitted_bytes":7})"));
  EXPECT_THAT(request(1), HasSubstr(R"("log":"start\n[... 7 bytes omitted ...]\nend")"));
  EXPECT_THAT(request(1), Not(HasSubstr("log_cut")));
}

TEST_F(HttpLinkTest, OfRefusedResultsOnlyThoseWithACutAreSentAgain) {
  open({api_answer("200 OK", R"({"index":0,"problem":{"status":422}}
{"index":1,"problem":{"status":422}})",
                   "application/x-ndjson"),
        api_refusal("503 Service Unavailable", "unavailable")});
  const std::vector reports{Report{}, with_a_cut_log()};
  const auto settled = client::wait_for(io_, link_->report(reports));
  EXPECT_EQ(settled, (std::vector{Settlement::refused, Settlement::deferred}));
  EXPECT_EQ(server_->requests().size(), 2U);
}

TEST_F(HttpLinkTest, InterruptEndsARequestForLeases) {
  open({""});
  bool ended = false;
  asio::co_spawn(io_, link_->lease(1, std::chrono::seconds(30)),
                 [&](std::exception_ptr, const Result<std::vector<Lease>>& leases) {
                   ended = true;
                   EXPECT_FALSE(leases);
                 });
  while (!ended) {
    io_.run_one_for(std::chrono::milliseconds(1));
    if (!server_->requests().empty()) link_->interrupt();
  }
}

TEST_F(HttpLinkTest, SendsAnUpdateUntilItIsTaken) {
  open({api_refusal("503 Service Unavailable", "unavailable"), "<close>",
        api_answer("200 OK", "{}")});
  ASSERT_TRUE(result_of(send_update()));
  ASSERT_EQ(server_->requests().size(), 3U);
  EXPECT_TRUE(request(2).starts_with("POST /api/v1/fl/jobs/j/rounds/3/updates HTTP/1.1\r\n"));
  EXPECT_TRUE(request(2).ends_with("\r\n\r\nupdate"));
}

TEST_F(HttpLinkTest, SendsAnUpdateThatIsRefusedOnce) {
  open({api_refusal("409 Conflict", "conflict")});
  EXPECT_EQ(result_of(send_update()).error().code, Code::conflict);
}

TEST_F(HttpLinkTest, SendsAnUpdateNoMoreOnceStopped) {
  open({""});
  auto sent = send_update();
  while (server_->requests().empty()) run_for_a_moment();
  stop_.request_stop();
  EXPECT_FALSE(result_of(std::move(sent)));
}

TEST_F(HttpLinkTest, InterruptLeavesAnUpdateAlone) {
  open({"", api_answer("200 OK", "{}")});
  asio::co_spawn(io_, link_->lease(1, std::chrono::seconds(30)), asio::detached);
  while (server_->requests().empty()) run_for_a_moment();
  auto sent = send_update();  // the server comes to it once the request for leases has ended
  link_->interrupt();
  EXPECT_TRUE(result_of(std::move(sent)));
  EXPECT_EQ(server_->connections(), 2);
}

TEST_F(HttpLinkTest, DownloadsContentByItsHash) {
  open({api_answer("200 OK", "content", "application/octet-stream")});
  std::string got;
  ByteSink sink = [&got](std::string_view part) {
    got += part;
    return Result<>();
  };
  Digest id = sha256("x");
  ASSERT_TRUE(client::wait_for(io_, link_->download({.id = id}, sink)));
  EXPECT_EQ(got, "content");
  EXPECT_THAT(request(0), HasSubstr("/api/v1/blobs/" + id.to_string() + "/content"));
}

}  // namespace
}  // namespace vcp::node
