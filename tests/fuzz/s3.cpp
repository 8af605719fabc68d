// SPDX-License-Identifier: Apache-2.0
// Fuzzes what the S3 client reads: a bucket's URL, AWS's files, and the XML of responses.
#include "vcp/client/s3.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "s3/answers.hpp"
#include "s3/profiles.hpp"
#include "vcp/base/check.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace vcp::client::s3;
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (const auto location = parse_location("s3://" + text)) {
    VCP_CHECK(parse_location(location->to_string()) == *location);
  }
  static_cast<void>(parse_sections(text));
  static_cast<void>(parse_objects("<ListBucketResult>" + text + "</ListBucketResult>"));
  static_cast<void>(
      parse_unfinished("<ListMultipartUploadsResult>" + text + "</ListMultipartUploadsResult>"));
  if (const auto id = parse_upload_id(text)) VCP_CHECK(!id->empty());
  static_cast<void>(parse_completion(text));
  VCP_CHECK(refusal_of(403, text).message.size() < 200);
  return 0;
}
