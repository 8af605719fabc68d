// SPDX-License-Identifier: Apache-2.0
#include "transport/proxy.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <map>

#include "client/scripted_server.hpp"
#include "vcp/client/blocking.hpp"
#include "vcp/client/http.hpp"

namespace vcp::client {
namespace {

using ::testing::HasSubstr;
using testing::http_answer;
using testing::ScriptedServer;

std::string proxy_of(const std::string& server, const std::map<std::string, std::string>& set) {
  const Environment environment = [&set](const char* name) {
    auto found = set.find(name);
    return found == set.end() ? nullptr : found->second.c_str();
  };
  return find_proxy(*parse_url(server), environment).url;
}

TEST(FindProxy, GoesByTheScheme) {
  const std::map<std::string, std::string> set = {{"http_proxy", "a:1"}, {"HTTPS_PROXY", "b:2"}};
  EXPECT_EQ(proxy_of("http://vcp.example.org", set), "a:1");
  EXPECT_EQ(proxy_of("https://vcp.example.org", set), "b:2");
  EXPECT_EQ(proxy_of("https://vcp.example.org", {{"http_proxy", "a:1"}}), "");
  EXPECT_EQ(proxy_of("https://vcp.example.org", {{"ALL_PROXY", "socks5h://c"}}), "socks5h://c");
}

TEST(FindProxy, SmallLettersGoFirst) {
  EXPECT_EQ(proxy_of("http://a", {{"http_proxy", "small"}, {"HTTP_PROXY", "large"}}), "small");
  EXPECT_EQ(proxy_of("http://a", {{"http_proxy", ""}, {"HTTP_PROXY", "large"}}), "large");
}

TEST(FindProxy, AHeaderOfACgiRequestNamesNone) {
  EXPECT_EQ(proxy_of("http://a", {{"HTTP_PROXY", "evil"}, {"REQUEST_METHOD", "GET"}}), "");
}

TEST(FindProxy, OnlyOneOnThisMachineReachesThisMachine) {
  EXPECT_EQ(proxy_of("http://127.0.0.1:8080", {{"http_proxy", "http://proxy.example.org:3128"}}),
            "");
  EXPECT_EQ(proxy_of("http://localhost:8080", {{"http_proxy", "http://u:p@[::1]:3128/"}}),
            "http://u:p@[::1]:3128/");
}

TEST(FindProxy, NameThatBeginsLikeALoopbackAddressIsRemote) {
  EXPECT_EQ(proxy_of("http://127.example.org", {{"http_proxy", "proxy.example.org:3128"}}),
            "proxy.example.org:3128");
  EXPECT_EQ(proxy_of("http://127.0.0.1:8080", {{"http_proxy", "127.example.org:3128"}}), "");
  EXPECT_EQ(proxy_of("http://127.0.0.1:8080", {{"http_proxy", "127.0.0.2:3128"}}),
            "127.0.0.2:3128");
}

/// Sets environment variables for one test.
class ProxyTest : public ::testing::Test {
 protected:
  void set(const char* name, const std::string& value) {
    ::setenv(name, value.c_str(), 1);
    names_.emplace_back(name);
  }

  void TearDown() override {
    for (const char* name : names_) ::unsetenv(name);
  }

  static Result<Response> get(const std::string& url) {
    asio::io_context io{1};
    auto http = Http::open(io, *parse_url(url));
    if (!http) return std::unexpected(http.error());
    const Request request{.target = "/a", .bearer = "secret"};
    return wait_for(io, (*http)->send(request));
  }

 private:
  std::vector<const char*> names_;
};

TEST_F(ProxyTest, GetsWholeUrlsAndItsOwnPassword) {
  ScriptedServer proxy({http_answer("200 OK", "fine")});
  set("http_proxy", "http://user:pass@127.0.0.1:" + std::to_string(proxy.port()));
  auto response = get("http://vcp.example.org");
  ASSERT_TRUE(response) << response.error().message;
  EXPECT_EQ(response->body, "fine");
  const std::string request = proxy.requests().at(0);
  EXPECT_TRUE(request.starts_with("GET http://vcp.example.org/a HTTP/1.1\r\n"));
  EXPECT_THAT(request, HasSubstr("\r\nProxy-Authorization: Basic dXNlcjpwYXNz\r\n"));
}

TEST_F(ProxyTest, ConnectsForTlsAndKeepsTheTokenFromIt) {
  ScriptedServer proxy({http_answer("407 Proxy Authentication Required", "")});
  set("https_proxy", proxy.url());
  auto response = get("https://vcp.example.org");
  ASSERT_FALSE(response);
  EXPECT_THAT(response.error().message, HasSubstr("the proxy set in https_proxy requires a user"));
  const std::string request = proxy.requests().at(0);
  EXPECT_TRUE(request.starts_with("CONNECT vcp.example.org:443 HTTP/1.1\r\n"));
  EXPECT_THAT(request, ::testing::Not(HasSubstr("secret")));
}

TEST_F(ProxyTest, IsNotAskedForWhatNoProxyNames) {
  ScriptedServer proxy({http_answer("200 OK", "proxy")});
  ScriptedServer server({http_answer("200 OK", "server")});
  set("http_proxy", proxy.url());
  set("no_proxy", "example.org,127.0.0.0/8");
  auto response = get(server.url());
  ASSERT_TRUE(response) << response.error().message;
  EXPECT_EQ(response->body, "server");
}

}  // namespace
}  // namespace vcp::client
