// SPDX-License-Identifier: Apache-2.0
// These tests call pure functions: no name is resolved, and no socket is opened.
#include "vcp/client/allowed_hosts.hpp"

#include <gtest/gtest.h>

namespace vcp::client {
namespace {

AllowedHosts allowing(const std::vector<std::string>& entries) {
  return AllowedHosts::parse(entries).value();
}

/// Returns whether `url` would be called if its host resolved to `address`.
bool would_call(const AllowedHosts& hosts, std::string_view url, const std::string& address) {
  const Result<Url> admitted = hosts.admit(url);
  return admitted && hosts.may_connect(*admitted, parse_ip_address(address).value());
}

TEST(AllowedHosts, AnEmptyListAllowsNothing) {
  EXPECT_EQ(AllowedHosts().admit("https://example.org").error().code, Code::forbidden);
}

TEST(AllowedHosts, ANameDoesNotAllowTheInternalAddressesThatItResolvesTo) {
  const AllowedHosts hosts = allowing({"*", "example.org"});
  for (const char* address :
       {"0.0.0.0",          "127.0.0.1",   "127.255.255.254",   "10.0.0.1",     "172.16.0.0",
        "172.31.255.255",   "192.168.1.1", "169.254.0.1",       "100.64.0.1",   "192.0.0.1",
        "198.19.0.1",       "224.0.0.1",   "255.255.255.255",   "::",           "::1",
        "fe80::1",          "fc00::1",     "fd12::1",           "fec0::1",      "ff02::1",
        "::ffff:127.0.0.1", "::10.0.0.1",  "64:ff9b::10.0.0.1", "64:ff9b:1::1", "2002:a00:1::",
        "2001::1"}) {
    EXPECT_FALSE(would_call(hosts, "https://example.org", address)) << address;
  }
}

TEST(AllowedHosts, ANameAllowsPublicAddresses) {
  for (const char* address : {"11.0.0.0", "172.15.255.255", "172.32.0.0", "100.128.0.0",
                              "223.255.255.255", "2a00::1", "64:ff9b::11.0.0.0"}) {
    EXPECT_TRUE(would_call(allowing({"example.org"}), "https://example.org", address)) << address;
  }
}

TEST(AllowedHosts, AnInternalHostNeedsItsNameAndItsAddress) {
  const AllowedHosts hosts = allowing({"example.org", "10.1.2.0/23:443", "fd00::/8"});
  EXPECT_TRUE(would_call(hosts, "https://example.org", "10.1.3.255"));
  EXPECT_TRUE(would_call(hosts, "http://example.org", "fd12::1"));
  EXPECT_FALSE(would_call(hosts, "https://example.org", "10.1.4.0"));
  EXPECT_FALSE(would_call(hosts, "https://example.org:22", "10.1.2.1"));
  EXPECT_FALSE(would_call(hosts, "https://example.net", "10.1.2.1"));
}

TEST(AllowedHosts, LocalhostStandsForItsAddresses) {
  const AllowedHosts hosts = allowing({"localhost:9000"});
  EXPECT_TRUE(would_call(hosts, "http://localhost:9000", "127.0.0.1"));
  EXPECT_TRUE(would_call(hosts, "http://[::1]:9000", "::1"));
  EXPECT_FALSE(would_call(hosts, "http://127.0.0.1:9001", "127.0.0.1"));
}

TEST(AllowedHosts, NamesMatchWholeLabelsInAnyCase) {
  const AllowedHosts hosts = allowing({"*.Example.org", "example.net:443"});
  for (const char* url : {"http://a.b.EXAMPLE.org:81", "https://example.net"}) {
    EXPECT_TRUE(hosts.admit(url).has_value()) << url;
  }
  for (const char* url :
       {"http://example.org", "http://anexample.org", "http://a.example.org.test",
        "http://example.net", "https://a.example.net", "http://test?.example.org"}) {
    EXPECT_FALSE(hosts.admit(url).has_value()) << url;
  }
}

TEST(AllowedHosts, OtherSpellingsOfAnAddressAreRecognised) {
  for (const char* url : {"http://127.1", "http://2130706433", "http://0x7f.0.0.1",
                          "http://0177.0.0.1", "http://[::ffff:7f00:1]"}) {
    EXPECT_FALSE(allowing({"*"}).admit(url).has_value()) << url;
    EXPECT_TRUE(allowing({"127.0.0.1"}).admit(url).has_value()) << url;
  }
}

TEST(AllowedHosts, ThePathAndTheQueryStayAsTheyAre) {
  const AllowedHosts hosts = allowing({"*"});
  EXPECT_EQ(hosts.admit("http://example.org/a/../b/?to=c@d%20/").value().path,
            "/a/../b/?to=c@d%20/");
  EXPECT_EQ(hosts.admit("http://example.org?a").value().path, "/?a");
}

TEST(AllowedHosts, MalformedUrlsAreRefused) {
  for (const char* text :
       {"", "example.org", "ftp://example.org", "http://", "http://a@example.org",
        "http://example.org#a", "http://example.org/a\r\nb: c", "http://example.org\\.test",
        "http://example.org:0", "http://[fe80::1%25lo]"}) {
    const Result<Url> url = allowing({"*"}).admit(text);
    ASSERT_FALSE(url.has_value()) << text;
    EXPECT_EQ(url.error().code, Code::invalid) << text;
  }
}

TEST(AllowedHosts, MalformedEntriesAreRefused) {
  for (const char* entry : {"", "*.", "*example.org", ".example.org", "https://example.org",
                            "example.org/a", "example.org:", "example.org:65536", "10.0.0", "10.*",
                            "*.1", "10.0.0.0/33", "10.0.0.0/", "::/129", "[example.org]", "a b"}) {
    EXPECT_FALSE(AllowedHosts::parse(std::vector<std::string>{entry}).has_value()) << entry;
  }
}

}  // namespace
}  // namespace vcp::client
