// SPDX-License-Identifier: Apache-2.0
#include "parse/plain_head.hpp"

#include <gtest/gtest.h>

#include <string>
#include <tuple>
#include <vector>

#include "parse/request_parser.hpp"

namespace vcp::http {
namespace {

constexpr std::string_view kFromCurl =
    "POST /api/v1/tasks?wait=5 HTTP/1.1\r\nHost: localhost:8080\r\nAccept: */*\r\n"
    "Connection: keep-alive\r\nAuthorization: Bearer 0123456789abcdef\r\n"
    "Content-Length: 12\r\n\r\n";

/// Returns everything parsed from a head and its body. A head that arrives in two parts is parsed
/// by Beast.
std::vector<std::string> reading_of(std::string bytes, bool in_two_parts) {
  bytes += "a body, and more";
  RequestParser tested(256, 32);
  if (in_two_parts) static_cast<void>(tested.parse_head(bytes.substr(0, 1)));
  if (tested.parse_head(bytes) != RequestParser::State::done) return {};
  Request request;
  tested.describe(bytes, request);
  const Head& head = tested.head();
  const auto step = tested.parse_body(std::string_view(bytes).substr(tested.head_size()));
  std::vector<std::string> parts{::testing::PrintToString(std::tuple(
      request.method, head.method_text.in(bytes), request.path, request.query, head.http11,
      head.chunked, head.expects_continue, tested.keep_alive(), tested.head_size(),
      tested.content_length(), step.state, step.consumed, step.piece))};
  for (const auto& [name, value] : request.headers) {
    parts.emplace_back(name);
    parts.emplace_back(value);
  }
  return parts;
}

void expect_as_beast(const std::string& head) {
  EXPECT_EQ(reading_of(head, false), reading_of(head, true)) << ::testing::PrintToString(head);
}

TEST(PlainHead, ReadsWhatClientsSend) {
  Head head;
  const std::optional<PlainHead> plain = read_plain_head(kFromCurl, 32, head);
  ASSERT_TRUE(plain);
  EXPECT_EQ(plain->size, kFromCurl.size());
  EXPECT_EQ(plain->content_length, 12U);
  EXPECT_EQ(head.method, Method::post);
  EXPECT_EQ(head.query.in(kFromCurl), "wait=5");
  EXPECT_EQ(head.fields.size(), 5U);
}

TEST(PlainHead, LeavesAnIncompleteHeadToBeast) {
  for (std::size_t size = 0; size < kFromCurl.size(); ++size) {
    Head head;
    EXPECT_FALSE(read_plain_head(kFromCurl.substr(0, size), 32, head)) << size;
  }
}

TEST(PlainHead, AgreesWithBeastWhateverByteIsChangedAddedOrRemoved) {
  for (std::size_t at = 0; at < kFromCurl.size(); ++at) {
    expect_as_beast(std::string(kFromCurl).erase(at, 1));
    for (int byte = 0; byte < 256; ++byte) {
      expect_as_beast(std::string(kFromCurl).replace(at, 1, 1, static_cast<char>(byte)));
      expect_as_beast(std::string(kFromCurl).insert(at, 1, static_cast<char>(byte)));
    }
  }
}

TEST(PlainHead, AgreesWithBeastOnEachPairOfFieldsThatMatter) {
  const std::vector<std::string> fields{"host: b",
                                        "Content-Length: 0",
                                        "content-length: 007",
                                        "Content-Length: 18446744073709551615",
                                        "Content-Length: 18446744073709551616",
                                        "transfer-encoding: chunked",
                                        "Expect: 100-continue",
                                        "Connection: close",
                                        "Connection: Keep-Alive",
                                        "Proxy-Connection: close",
                                        "Upgrade: h2c",
                                        "A: b",
                                        " folded"};
  for (const std::string& first : fields) {
    for (const std::string& second : fields) {
      expect_as_beast("PUT / HTTP/1.1\r\nHost: a\r\n" + first + "\r\n" + second + "\r\n\r\n");
    }
  }
}

TEST(PlainHead, AgreesWithBeastAtTheLimits) {
  for (std::string filler; filler.size() < 300; filler += 'a') {
    expect_as_beast("GET /" + filler + " HTTP/1.1\r\nHost: a\r\n\r\n");
    expect_as_beast("GET / HTTP/1.1\r\nHost: a\r\nA: " + filler + "\r\n\r\n");
  }
}

}  // namespace
}  // namespace vcp::http
