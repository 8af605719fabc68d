// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <thread>

#include "client/scripted_server.hpp"
#include "s3/answers.hpp"
#include "s3/settings.hpp"
#include "vcp/client/s3.hpp"

namespace vcp::client::s3 {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;
using vcp::testing::http_answer;

std::string s3_error(const std::string& status, const std::string& code) {
  return http_answer(status, "<Error><Code>" + code + "</Code><Message>secret</Message></Error>");
}

std::string s3_stored(const std::string& etag) {
  return http_answer("200 OK", "", "ETag: \"" + etag + "\"\r\n");
}

std::string s3_page(const std::string& key, const std::string& rest) {
  return http_answer("200 OK", "<ListBucketResult xmlns=\"x\">" + rest + "<Contents><Key>" + key +
                                   "</Key><Size>7</Size><LastModified>2026-01-01T00:00:00Z"
                                   "</LastModified></Contents></ListBucketResult>");
}

class S3Test : public ::testing::Test {
 protected:
  void SetUp() override { std::filesystem::create_directories(home_ / ".aws"); }
  void TearDown() override { std::filesystem::remove_all(home_); }

  void write(const std::string& name, const std::string& text) {
    std::ofstream(home_ / ".aws" / name) << text;
  }

  Environment environment() {
    return [this](const char* name) {
      const auto found = variables_.find(name);
      return found == variables_.end() ? nullptr : found->second.c_str();
    };
  }

  void set_keys() {
    variables_["AWS_ACCESS_KEY_ID"] = "id";
    variables_["AWS_SECRET_ACCESS_KEY"] = "secret";
  }

  Result<Settings> settings() { return read_settings("data", environment()); }

  std::string refusal() {
    const auto read = settings();
    return read ? "accepted" : read.error().message;
  }

  void serve(std::deque<std::string> answers, const Options& options = {}) {
    server_.emplace(std::move(answers));
    variables_["AWS_ENDPOINT_URL"] = server_->url();
    if (!std::filesystem::exists(home_ / ".aws/credentials")) set_keys();
    bucket_ = open({.bucket = "data", .prefix = "p"}, environment(), clock_, options).value();
  }

  Result<> put(std::string_view text) {
    return bucket_->put(
        "k", {.size = text.size(), .read = [text](std::uint64_t at, std::span<char> out) {
                return Result<std::size_t>(text.copy(out.data(), out.size(), at));
              }});
  }

  Result<> get() {
    return bucket_->get("k", [this](std::string_view part) {
      got_ += part;
      return Result<>();
    });
  }

  Result<> list() {
    return bucket_->list("", [this](const Bucket::Object& object) {
      got_ += object.key + ";";
      return Result<>();
    });
  }

  std::string request(std::size_t number) { return server_->requests().at(number); }

  const std::filesystem::path home_ =
      std::filesystem::temp_directory_path() / ("vcp-s3-" + std::to_string(::getpid()));
  std::map<std::string, std::string> variables_{{"HOME", home_.string()}};
  SystemClock clock_;
  std::optional<vcp::testing::ScriptedServer> server_;
  std::unique_ptr<Bucket> bucket_;
  std::string got_;
};

TEST(S3Location, HasABucketAndAPlainPrefix) {
  EXPECT_EQ(parse_location("s3://data/a/b/").value().to_string(), "s3://data/a/b");
  EXPECT_EQ(parse_location("s3://data/").value().prefix, "");
  for (const char* url : {"data", "s3://", "s3://id:secret@host/data", "s3://data//a",
                          "s3://data/a/..", "s3://data/a?secret", "s3://host:9000/data"}) {
    const auto parsed = parse_location(url);
    ASSERT_FALSE(parsed) << url;
    EXPECT_THAT(parsed.error().message, Not(HasSubstr("secret")));
  }
}

TEST_F(S3Test, AmazonsBucketsHaveTheirOwnHostNames) {
  set_keys();
  variables_["AWS_DEFAULT_REGION"] = "eu-west-1";
  EXPECT_EQ(settings().value().server.origin(), "https://data.s3.eu-west-1.amazonaws.com");
  EXPECT_EQ(read_settings("a.b", environment()).value().path, "/a.b");
}

TEST_F(S3Test, ABucketOfATenantIsInThePathOfAGivenEndpoint) {
  EXPECT_EQ(parse_location("s3://lab_1:data/p").value().bucket, "lab_1:data");
  EXPECT_FALSE(parse_location("s3://a:b:data"));
  set_keys();
  EXPECT_THAT(read_settings("lab:data", environment()).error().message,
              HasSubstr("AWS_ENDPOINT_URL"));
  variables_["AWS_ENDPOINT_URL"] = "http://127.0.0.1:1";
  write("config", "[default]\ns3 =\n  addressing_style = virtual\n");
  EXPECT_EQ(read_settings("lab:data", environment()).value().path, "/lab:data");
}

TEST_F(S3Test, VariablesComeBeforeTheProfile) {
  write("credentials",
        "[work]\r\naws_access_key_id = w # mine\r\naws_secret_access_key=s#=\r\n"
        "aws_session_token = t\r\n");
  write("config",
        "[default]\nregion = no\n[profile work]\nservices = own\ns3 =\n  addressing_style = path\n"
        "region = here\n[services own]\ns3 =\n  endpoint_url = http://127.0.0.1:1/s3\n");
  variables_["AWS_PROFILE"] = "work";
  const Settings read = settings().value();
  EXPECT_EQ(read.keys, (Keys{.id = "w", .secret = "s#=", .session_token = "t"}));
  EXPECT_EQ(read.region, "here");
  EXPECT_EQ(read.server.origin() + read.path, "http://127.0.0.1:1/s3/data");
  set_keys();
  variables_["AWS_ENDPOINT_URL"] = "http://127.0.0.1:2";
  EXPECT_EQ(settings().value().keys, (Keys{.id = "id", .secret = "secret"}));
  EXPECT_EQ(settings().value().server.port, 2);
}

TEST_F(S3Test, RefusesByNameWhatItDoesNotFollow) {
  EXPECT_THAT(refusal(), HasSubstr("there are no keys"));
  for (const std::string name : {"role_arn", "credential_process", "sso_session"}) {
    write("config", "[default]\n" + name + " = x\n");
    EXPECT_THAT(refusal(), StartsWith(name + " is not supported"));
  }
  write("config", "[default]\nsecret\n");
  EXPECT_THAT(refusal(), AllOf(HasSubstr("line 2"), Not(HasSubstr("secret"))));
  write("config", "");
  set_keys();
  const Fields wrong{{"AWS_USE_FIPS_ENDPOINT", "true"},
                     {"AWS_S3_ENDPOINT", "127.0.0.1"},
                     {"AWS_ENDPOINT_URL", "http://id:secret@127.0.0.1"},
                     {"AWS_CONFIG_FILE", "/dev/null/config"},
                     {"AWS_REGION", "a/b"},
                     {"AWS_MAX_ATTEMPTS", "0"},
                     {"AWS_RETRY_MODE", "adaptive"},
                     {"AWS_DEFAULTS_MODE", "auto"},
                     {"AWS_AUTH_SCHEME_PREFERENCE", "sigv4a"},
                     {"AWS_SECURITY_TOKEN", "secret\n"},
                     {"AWS_SESSION_TOKEN", "secret\n"}};
  for (const auto& [name, value] : wrong) {
    variables_[name] = value;
    EXPECT_THAT(refusal(), AllOf(StartsWith(name), Not(HasSubstr("secret"))));
    variables_.erase(name);
  }
  write("config", "[default]\nretry_mode = standard\ns3 =\n  signature_version = s3\n");
  EXPECT_THAT(refusal(), StartsWith("s3.signature_version must be s3v4"));
  variables_["AWS_PROFILE"] = "other";
  EXPECT_THAT(refusal(), HasSubstr("profile other is neither"));
}

TEST_F(S3Test, UsesRenewedKeysAndSurvivesAnEmptyFile) {
  write("credentials", "[default]\naws_access_key_id=old\naws_secret_access_key=s\n");
  serve({});
  const auto url = [this] { return bucket_->signed_url("k", std::chrono::seconds(9)).value(); };
  write("credentials", "");
  EXPECT_THAT(url(), HasSubstr("Credential=old"));
  write("credentials", "[default]\naws_access_key_id=new\naws_secret_access_key=s\n");
  EXPECT_THAT(url(), AllOf(StartsWith(server_->url() + "/data/p/k?"), HasSubstr("Credential=new")));
}

TEST(S3Errors, TellMissingRefusedFullAndAwayApart) {
  const auto code = [](unsigned status, const std::string& name, const std::string& message = "") {
    return refusal_of(status, "<Code>" + name + "</Code><Message>" + message + "</Message>").code;
  };
  EXPECT_EQ(code(404, "NoSuchKey"), Code::not_found);
  EXPECT_EQ(code(404, "NoSuchBucket"), Code::forbidden);
  EXPECT_EQ(code(404, ""), Code::forbidden);
  EXPECT_EQ(code(400, "XMinioAdminBucketQuotaExceeded"), Code::no_space);
  EXPECT_EQ(code(403, "AccessDenied", "Bucket size quota is reached"), Code::no_space);
  EXPECT_EQ(code(403, "InvalidObjectState"), Code::corrupt);
  EXPECT_EQ(code(400, "BadDigest"), Code::unavailable);
  EXPECT_EQ(code(400, "KMS.ThrottlingException"), Code::unavailable);
  EXPECT_EQ(code(503, "SlowDown"), Code::unavailable);
}

TEST_F(S3Test, RetriesOnlyWhatMayPassAndRepeatsNoMessage) {
  serve({s3_error("503 Slow", "SlowDown"), s3_stored("e"), s3_error("403 No", "AccessDenied")});
  EXPECT_TRUE(put("text"));
  EXPECT_THAT(request(1), AllOf(StartsWith("PUT /data/p/k "), HasSubstr(sha256("text").hex())));
  EXPECT_THAT(request(1), HasSubstr("content-md5: HLJR7A1WjeapKbUgxK7Y0Q=="));
  const auto refused = put("text");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::forbidden);
  EXPECT_THAT(refused.error().message, AllOf(HasSubstr("s3://data/p"), Not(HasSubstr("secret"))));
}

TEST_F(S3Test, AWebServersSuccessIsNeitherAnUploadNorAnEmptyList) {
  serve({http_answer("200 OK", "hello"), http_answer("200 OK", "hello")}, {.attempts = 1});
  EXPECT_FALSE(put("text"));
  EXPECT_FALSE(list());
}

TEST_F(S3Test, UploadsInPartsAndNoticesAnErrorUnderStatus200) {
  serve({http_answer("200 OK", "<R><UploadId>u&amp;</UploadId></R>"), s3_stored("1"),
         s3_stored("2"), s3_error("200 OK", "InternalError"),
         http_answer("200 OK", "<CompleteMultipartUploadResult></CompleteMultipartUploadResult>")},
        {.part_bytes = 3});
  EXPECT_TRUE(put("abcde"));
  EXPECT_THAT(request(2), AllOf(StartsWith("PUT /data/p/k?partNumber=2&uploadId=u%26 "),
                                ::testing::EndsWith("\r\n\r\nde")));
  EXPECT_THAT(request(2), HasSubstr("content-md5: XwLwiJMB/XvhrJcsEb8+fQ=="));
  EXPECT_THAT(request(4), HasSubstr("<PartNumber>2</PartNumber><ETag>\"2\"</ETag>"));
}

TEST_F(S3Test, DiscardsTheUploadThatFillsTheBucket) {
  serve({http_answer("200 OK", "<UploadId>u</UploadId>"), s3_error("507 Full", "XMinioStorageFull"),
         http_answer("204 No Content", "")},
        {.part_bytes = 3});
  EXPECT_EQ(put("abcde").error().code, Code::no_space);
  EXPECT_THAT(request(2), StartsWith("DELETE /data/p/k?uploadId=u "));
}

TEST_F(S3Test, ResumesADownloadWithOrWithoutRanges) {
  serve({"HTTP/1.1 200 OK\r\nETag: \"e\"\r\nContent-Length: 6\r\n\r\nab<close>",
         "HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\nabcd<close>",
         http_answer("206 Partial", "ef", "Content-Range: bytes 4-5/6\r\n")});
  EXPECT_TRUE(get());
  EXPECT_EQ(got_, "abcdef");
  EXPECT_THAT(request(2), AllOf(HasSubstr("Range: bytes=4-"), HasSubstr("if-match: \"e\"")));
}

TEST_F(S3Test, ListsAllPagesAndOnlyItsOwnKeys) {
  const std::string more =
      "<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>";
  serve({s3_page("p/a&#34;", more), s3_page("other", ""), s3_page("p/b", more),
         s3_page("p/b", more)});
  EXPECT_TRUE(list());
  EXPECT_EQ(got_, "a\";");
  EXPECT_THAT(request(1), StartsWith("GET /data?continuation-token=t&list-type=2&prefix=p%2F "));
  EXPECT_THAT(list().error().message, HasSubstr("does not end"));
}

TEST_F(S3Test, DiscardsOnlyOldUploads) {
  const auto upload = [](const std::string& year) {
    return "<Upload><Key>p/k</Key><UploadId>" + year + "</UploadId><Initiated>" + year +
           "-01-01T00:00:00Z</Initiated></Upload>";
  };
  serve({http_answer("200 OK", "<ListMultipartUploadsResult>" + upload("2030") + upload("2010") +
                                   "</ListMultipartUploadsResult>"),
         http_answer("204 No Content", "")});
  EXPECT_TRUE(bucket_->discard_unfinished(parse_rfc3339("2020-01-01T00:00:00Z").value()));
  EXPECT_THAT(request(1), StartsWith("DELETE /data/p/k?uploadId=2010 "));
}

TEST_F(S3Test, ClosingEndsTheWaitForASilentServer) {
  serve({""}, {.timeout = std::chrono::hours(1)});
  const std::jthread closer([this] {
    while (server_->requests().empty()) std::this_thread::yield();
    bucket_->close();
  });
  EXPECT_EQ(get().error().code, Code::unavailable);
  EXPECT_EQ(put("text").error().code, Code::unavailable);
}

}  // namespace
}  // namespace vcp::client::s3
