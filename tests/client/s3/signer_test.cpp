// SPDX-License-Identifier: Apache-2.0
// The keys, requests and signatures are the examples of Amazon's API reference for S3.
#include "s3/signer.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace vcp::client::s3 {
namespace {

constexpr const char* kExampleHost = "examplebucket.s3.amazonaws.com";

Signer example_signer(std::string session_token = {}) {
  return {{.id = "AKIAIOSFODNN7EXAMPLE",
           .secret = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
           .session_token = std::move(session_token)},
          "us-east-1",
          parse_rfc3339("2013-05-24T00:00:00Z").value()};
}

std::string example_signature(Message message, std::string_view body = {}) {
  message.host = kExampleHost;
  example_signer().sign_headers(message, sha256(body));
  const std::string& header = message.headers.at("authorization");
  return header.substr(header.rfind('=') + 1);
}

TEST(S3Signer, SignsADownload) {
  Message message{.host = kExampleHost, .path = "/test.txt", .headers = {{"range", "bytes=0-9"}}};
  example_signer().sign_headers(message, sha256(""));
  EXPECT_EQ(message.headers.at("authorization"),
            "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request,"
            "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date,"
            "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
}

TEST(S3Signer, SignsAnUploadWhosePathMustBeEncoded) {
  const Message message{.method = "PUT",
                        .path = "/test$file.text",
                        .headers = {{"date", "Fri, 24 May 2013 00:00:00 GMT"},
                                    {"x-amz-storage-class", "REDUCED_REDUNDANCY"}}};
  EXPECT_EQ(example_signature(message, "Welcome to Amazon S3."),
            "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd");
}

TEST(S3Signer, SignsQueries) {
  EXPECT_EQ(example_signature({.query = {{"lifecycle", ""}}}),
            "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543");
  EXPECT_EQ(example_signature({.query = {{"prefix", "J"}, {"max-keys", "2"}}}),
            "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

TEST(S3Signer, SignsAUrl) {
  Message message{.host = kExampleHost, .path = "/test.txt"};
  example_signer().sign_query(message, std::chrono::hours(24));
  EXPECT_EQ(message.target(),
            "/test.txt?X-Amz-Algorithm=AWS4-HMAC-SHA256"
            "&X-Amz-Credential=AKIAIOSFODNN7EXAMPLE%2F20130524%2Fus-east-1%2Fs3%2Faws4_request"
            "&X-Amz-Date=20130524T000000Z&X-Amz-Expires=86400"
            "&X-Amz-Signature=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404"
            "&X-Amz-SignedHeaders=host");
}

TEST(S3Signer, CoversASessionToken) {
  Message request;
  example_signer("a/b").sign_headers(request, sha256(""));
  EXPECT_EQ(request.headers.at("x-amz-security-token"), "a/b");
  EXPECT_THAT(request.headers.at("authorization"), ::testing::HasSubstr(";x-amz-security-token,"));
  Message url;
  example_signer("a/b").sign_query(url, std::chrono::hours(1));
  EXPECT_THAT(url.target(), ::testing::HasSubstr("&X-Amz-Security-Token=a%2Fb&"));
}

}  // namespace
}  // namespace vcp::client::s3
