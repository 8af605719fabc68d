// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "signer.hpp"
#include "vcp/base/bucket.hpp"

/// Reads the XML that S3 responds with. Text that is not the expected document is `unavailable`,
/// because proxies and servers that are starting send such pages.
namespace vcp::client::s3 {

/// One page of a list.
template <class Item>
struct Page {
  std::vector<Item> items = {};
  Fields next = {};  ///< the query parameters that ask for the next page; empty on the last one
};

/// A multipart upload that has been neither completed nor aborted.
struct Unfinished {
  std::string key;
  std::string upload_id;
  std::optional<Time> begun;  ///< SeaweedFS omits it
};

[[nodiscard]] Result<Page<Bucket::Object>> parse_objects(std::string_view xml);
[[nodiscard]] Result<Page<Unfinished>> parse_unfinished(std::string_view xml);
[[nodiscard]] Result<std::string> parse_upload_id(std::string_view xml);

/// Checks the response that ends a multipart upload, which can report an error under status 200.
[[nodiscard]] Result<> parse_completion(std::string_view xml);

/// Returns the body that ends a multipart upload whose parts have these ETags.
[[nodiscard]] std::string completion_body(const std::vector<std::string>& etags);

/// Returns the error that a response stands for, with the codes of Bucket. The server's own message
/// is left out, because it may repeat keys and signatures.
[[nodiscard]] Error refusal_of(unsigned status, std::string_view xml);

}  // namespace vcp::client::s3
