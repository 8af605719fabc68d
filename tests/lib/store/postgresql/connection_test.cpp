// SPDX-License-Identifier: Apache-2.0
#include "postgresql/libpq/connection.hpp"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>
#include <vector>

#include "postgresql/database_error.hpp"
#include "postgresql/libpq/database_url.hpp"
#include "server.hpp"
#include "vcp/base/check.hpp"

namespace vcp::store {
namespace {

using testing::HasSubstr;
using testing::Not;

/// A port that accepts connections but never responds.
class SilentPort {
 public:
  SilentPort() : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    VCP_CHECK(::bind(socket_, generic, size) == 0 && ::listen(socket_, 100) == 0 &&
              ::getsockname(socket_, generic, &size) == 0);
    port_ = std::to_string(ntohs(address.sin_port));
  }
  ~SilentPort() { ::close(socket_); }
  SilentPort(const SilentPort&) = delete;
  SilentPort& operator=(const SilentPort&) = delete;

  [[nodiscard]] const std::string& port() const { return port_; }

 private:
  int socket_;
  std::string port_;
};

std::string setting(const std::string& options, const std::string& name) {
  return PostgresServer::text(PostgresServer::get().new_schema() + "%20-c" + options,
                              "show " + name);
}

TEST(Connection, OverridesTheParametersThatItReliesOn) {
  EXPECT_EQ(setting("client_min_messages%3Derror", "client_min_messages"), "warning");
  EXPECT_EQ(setting("statement_timeout%3D5000", "statement_timeout"), "0");
  EXPECT_EQ(setting("lock_timeout%3D100", "lock_timeout"), "3s");
  EXPECT_EQ(setting("idle_session_timeout%3D5000", "idle_session_timeout"), "0");
  EXPECT_EQ(setting("default_transaction_isolation%3Dserializable", "transaction_isolation"),
            "read committed");
}

TEST(Connection, RaisesSynchronousCommitButNeverLowersIt) {
  for (const std::string weak : {"off", "local", "remote_write"}) {
    EXPECT_EQ(setting("synchronous_commit%3D" + weak, "synchronous_commit"), "on");
  }
  EXPECT_EQ(setting("synchronous_commit%3Dremote_apply", "synchronous_commit"), "remote_apply");
}

TEST(Connection, ACommitWithAWarningFails) {
  const std::string url = PostgresServer::get().new_schema() + "%20-cclient_min_messages%3Derror";
  Connection connection = Connection::open(url, [](auto) { return true; }).value();
  EXPECT_FALSE(connection.commit("do $$ begin raise warning 'not replicated'; end $$"));
  EXPECT_TRUE(connection.commit("select"));
}

TEST(Connection, FindsThePrimaryBehindSilentAddressesAndThenTriesItFirst) {
  const SilentPort silent;
  std::string url = PostgresServer::get().new_schema();
  url.insert(url.find("host=") + 5, "127.0.0.1,localhost,");
  url += "&port=" + silent.port() + "," + silent.port() + ",5432";
  Endpoint last;
  ASSERT_TRUE(Connection::open(url, [](auto) { return true; }, last));
  EXPECT_THAT(last.host, testing::StartsWith("/"));
  EXPECT_TRUE(Connection::open(url, [](auto) { return true; }, last));
}

TEST(Connection, StopsConnectingWhenAsked) {
  const SilentPort silent;
  const auto opened = Connection::open("postgresql://127.0.0.1:" + silent.port() + "/x",
                                       [](auto) { return false; });
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().message, HasSubstr("no answer in time"));
}

TEST(DatabaseUrl, PairsHostsWithPorts) {
  const std::vector<Endpoint> expected = {{.host = "a", .address = "", .port = "1"},
                                          {.host = "::1", .address = "", .port = "2"}};
  EXPECT_EQ(DatabaseUrl::parse("postgresql://u:p%2F@a:1,[::1]:2/d").value().endpoints(), expected);
  EXPECT_EQ(DatabaseUrl::parse("host=a,b port=7").value().endpoints().back().port, "7");
  EXPECT_EQ(DatabaseUrl::parse("host=a,b port='6 , 7'").value().endpoints().back().port, "7");
  EXPECT_FALSE(DatabaseUrl::parse("host=a,b,c port=1,2"));
}

TEST(DatabaseUrl, WithholdsMessagesThatMayQuoteAMisplacedPassword) {
  const std::string message = "FATAL: database \"Sesame@db/vcp\" does not exist";
  const std::string told =
      DatabaseUrl::parse("postgresql://vcp:12/Sesame@db/vcp").value().printable(message);
  EXPECT_THAT(told, Not(HasSubstr("Sesame")));
  EXPECT_THAT(told, HasSubstr("does not exist"));
  EXPECT_EQ(DatabaseUrl::parse("postgresql://vcp:a%2Fb@db/vcp").value().printable("x"), "x");
}

TEST(DatabaseError, IsNoSpaceOnlyIfTheDatabaseHasNoRoom) {
  EXPECT_EQ(database_error("full", "53100").error().code, Code::no_space);
  EXPECT_EQ(database_error("could not extend file: Disk quota exceeded", "XX000").error().code,
            Code::no_space);
  EXPECT_EQ(database_error("too many clients", "53300").error().code, Code::unavailable);
  EXPECT_EQ(database_error("permission denied", "42501").error().code, Code::unavailable);
}

TEST(DatabaseError, TellsClientsTheReasonWithoutTheAddress) {
  const Error error =
      database_error("connection to server at \"db\" (10.0.0.1), port 5432 failed: FATAL: no\n")
          .error();
  EXPECT_EQ(for_clients(error).message, "the database: FATAL: no");
}

}  // namespace
}  // namespace vcp::store
