// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <thread>

#include "lib/http/fixture.hpp"
#include "vcp/base/system/signal.hpp"

namespace vcp::http::testing {
namespace {

/// Responds with 200 when `ready` is set, and with 410 if the client has gone before.
Async<Result<Response>> respond_when_ready(Request& request, std::shared_ptr<Signal> ready) {
  const auto in_an_hour = std::chrono::steady_clock::now() + std::chrono::hours(1);
  co_await wait_until(ready, in_an_hour, request.abandoned);
  co_return Response{.status = request.abandoned.stop_requested() ? 410U : 200U, .body = "ready"};
}

class LongPoll : public ::testing::Test {
 protected:
  std::shared_ptr<Signal> ready_ = std::make_shared<Signal>();
  TestServer server_{{{.method = Method::get,
                       .pattern = "/poll",
                       .roles = {Role::none},
                       .long_poll = true,
                       .handler = Call([this](Request& request) {
                         return respond_when_ready(request, ready_);
                       })}}};
};

TEST_F(LongPoll, EndsWhenTheClientHasGone) {
  Client(server_.port()).send(get("/poll?wait=3600"));
  const auto too_late = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  while (server_.observed().empty() && std::chrono::steady_clock::now() < too_late) {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  EXPECT_EQ(server_.observed(), std::vector<unsigned>{410});
  ready_->set();
}

TEST_F(LongPoll, GoesOnForAClientThatHasOnlyFinishedSending) {
  Client client(server_.port());
  client.send(get("/poll?wait=3600"));
  client.end_sending();
  EXPECT_TRUE(client.is_readable(std::chrono::minutes(1))) << "the server sends the first byte";
  std::this_thread::sleep_for(std::chrono::milliseconds(600));  // Two more sweeps change nothing.
  ready_->set();
  const Answer answer = client.read();
  EXPECT_EQ(answer.status, 200U);
  EXPECT_EQ(answer.body, "ready");
}

}  // namespace
}  // namespace vcp::http::testing
