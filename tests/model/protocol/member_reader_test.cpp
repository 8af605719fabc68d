// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/protocol/member_reader.hpp"

#include <gmock/gmock.h>

#include <string>
#include <string_view>
#include <vector>

#include "vcp/model/protocol/node.hpp"

namespace vcp::protocol {
namespace {

template <class Message>
std::vector<std::string> errors_in(std::string_view text) {
  json::Document document;
  const Result<Message> message = read_message<Message>(document.parse(text).value());
  std::vector<std::string> errors;
  if (message) return errors;
  for (const FieldError& error : message.error().fields) {
    errors.push_back(error.pointer + " " + error.detail);
  }
  return errors;
}

TEST(MemberReader, CountsElementsThatAreNotObjects) {
  EXPECT_THAT(errors_in<FollowedLogs>(R"({"followed": [1, 2, {"task_id": "t", "epoch": 1}]})"),
              testing::ElementsAre("/followed/0 must be an object", "/followed/1 must be an object",
                                   "/followed/2/from missing"));
}

TEST(MemberReader, StatesTheLimitOfAnArrayOnlyIfItHasOne) {
  EXPECT_THAT(errors_in<FollowedLogs>(R"({"followed": 1})"),
              testing::ElementsAre("/followed must be an array"));
  EXPECT_THAT(errors_in<LogParts>(R"({"parts": 1})"),
              testing::ElementsAre("/parts must be an array of at most 1000"));
}

}  // namespace
}  // namespace vcp::protocol
