// SPDX-License-Identifier: Apache-2.0
#include "transport/connector.hpp"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <deque>

#include "vcp/client/blocking.hpp"

namespace vcp::client {
namespace {

using asio::ip::tcp;
using Clock = Connector::Clock;

constexpr std::chrono::seconds kPatience{20};

tcp::endpoint any_port() { return {asio::ip::address_v4::loopback(), 0}; }

Connector::Address address(const tcp::endpoint& endpoint) {
  return {endpoint.data(), endpoint.size()};
}

/// A listener that never accepts. Once its backlog is full, connection attempts are silently
/// dropped.
class SilentServer {
 public:
  explicit SilentServer(asio::io_context& io) : acceptor_(io, tcp::v4()) {
    acceptor_.bind(any_port());
    acceptor_.listen(0);
    const tcp::endpoint here = acceptor_.local_endpoint();
    for (int i = 0; i < 4; ++i) {
      tcp::socket& socket = waiting_.emplace_back(io, tcp::v4());
      socket.native_non_blocking(true);
      // The attempt only has to begin, so its result does not matter.
      (void)::connect(socket.native_handle(), here.data(), static_cast<socklen_t>(here.size()));
    }
  }

  [[nodiscard]] Connector::Address address() const {
    return client::address(acceptor_.local_endpoint());
  }

 private:
  tcp::acceptor acceptor_;
  std::deque<tcp::socket> waiting_;
};

class ConnectorTest : public ::testing::Test {
 protected:
  Result<int> connect(std::vector<Connector::Address> addresses,
                      Clock::duration patience = kPatience) {
    return wait_for(io_, connector_.run(std::move(addresses), Clock::now() + patience));
  }

  /// Returns an address with no listener.
  Connector::Address refusing() {
    const tcp::acceptor taken(io_, any_port());
    return address(taken.local_endpoint());
  }

  asio::io_context io_{1};
  Connector connector_{io_.get_executor()};
};

TEST_F(ConnectorTest, GoesOnToTheNextAddressWhileOneIsSilent) {
  const SilentServer silent(io_);
  const tcp::acceptor server(io_, any_port());
  const auto connected = connect({silent.address(), refusing(), address(server.local_endpoint())});
  ASSERT_TRUE(connected) << connected.error().message;
  tcp::socket socket(io_, tcp::v4(), *connected);
  EXPECT_EQ(socket.remote_endpoint(), server.local_endpoint());
}

TEST_F(ConnectorTest, SaysWhyNobodyAnswers) {
  const auto connected = connect({refusing(), refusing()});
  ASSERT_FALSE(connected);
  EXPECT_EQ(connected.error().code, Code::io);
  EXPECT_EQ(connected.error().message, "Connection refused");
}

TEST_F(ConnectorTest, EndsWhenItsTimeIsUp) {
  const SilentServer silent(io_);
  EXPECT_EQ(connect({silent.address()}, std::chrono::milliseconds(1)).error().code,
            Code::timed_out);
}

TEST_F(ConnectorTest, EndsWhenItIsBrokenOff) {
  const SilentServer silent(io_);
  asio::post(io_, [this] { connector_.cancel(); });
  EXPECT_EQ(connect({silent.address()}).error().code, Code::io);
}

}  // namespace
}  // namespace vcp::client
