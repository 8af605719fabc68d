// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <string_view>

#include "vcp/base/hash.hpp"
#include "vcp/base/time.hpp"

namespace vcp::client::s3 {

struct Keys {
  std::string id = {};
  std::string secret = {};
  std::string session_token = {};  ///< only temporary keys have one

  friend bool operator==(const Keys&, const Keys&) = default;
};

/// Names and values, in the order in which they are signed.
using Fields = std::map<std::string, std::string>;

/// The parts of a request that its signature covers. Nothing in it is percent-encoded.
struct Message {
  std::string_view method = "GET";
  std::string host = {};  ///< as in the Host header
  std::string path = "/";
  Fields query = {};
  Fields headers = {};  ///< with lower-case names, and without `host`

  /// Returns the percent-encoded path and query.
  [[nodiscard]] std::string target() const;
};

/// Signs for S3 with AWS's Signature Version 4.
class Signer {
 public:
  Signer(Keys keys, std::string_view region, Time now);

  /// Adds the headers that authorize the request with the body that has this hash.
  void sign_headers(Message& message, const Digest& body) const;

  /// Adds the query parameters that authorize the request for `lifetime`, with any body.
  void sign_query(Message& message, std::chrono::seconds lifetime) const;

 private:
  [[nodiscard]] std::string signature(const Message& message, std::string_view body_hash) const;

  Keys keys_;
  std::string region_;
  std::string time_;   // 20260131T093000Z
  std::string scope_;  // DATE/REGION/s3/aws4_request
};

}  // namespace vcp::client::s3
