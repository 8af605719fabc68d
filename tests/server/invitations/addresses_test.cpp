// SPDX-License-Identifier: Apache-2.0
#include "invitations/addresses.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace vcp::server {
namespace {

std::vector<std::string> urls_on_two_networks(std::string_view url) {
  return reachable_urls(url, {"192.0.2.1", "198.51.100.1"});
}

TEST(ReachableUrls, OfAWildcardAreThoseOfEachAddress) {
  for (const std::string_view url : {"https://0.0.0.0:8443", "https://[::]:8443"}) {
    EXPECT_THAT(urls_on_two_networks(url),
                testing::ElementsAre("https://192.0.2.1:8443", "https://198.51.100.1:8443"));
  }
}

TEST(ReachableUrls, OfLoopbackAreNone) {
  for (const std::string_view url : {"http://127.0.0.1:80", "http://[::1]:80", "not a URL"}) {
    EXPECT_THAT(urls_on_two_networks(url), testing::IsEmpty());
  }
}

TEST(ReachableUrls, OfANameAreOnlyThatOne) {
  EXPECT_THAT(urls_on_two_networks("https://vcp.example.org/mesh"),
              testing::ElementsAre("https://vcp.example.org/mesh"));
}

}  // namespace
}  // namespace vcp::server
