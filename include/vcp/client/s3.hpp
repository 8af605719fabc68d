// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "vcp/base/bucket.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/environment.hpp"
#include "vcp/base/time.hpp"

/// A client for Amazon S3 and the servers that speak its protocol.
namespace vcp::client::s3 {

struct Location {
  std::string bucket;
  std::string prefix;  ///< without a slash at either end; may be empty

  friend bool operator==(const Location&, const Location&) = default;

  /// Returns `s3://BUCKET` or `s3://BUCKET/PREFIX`.
  [[nodiscard]] std::string to_string() const;
};

/// Parses `s3://BUCKET[/PREFIX]`. Fails with `invalid`, without repeating the text, which may have
/// a password in it.
[[nodiscard]] Result<Location> parse_location(std::string_view url);

struct Options {
  int attempts = 3;  ///< for each request, unless AWS_MAX_ATTEMPTS says otherwise
  std::chrono::milliseconds timeout{10'000};  ///< the longest silence during an attempt
  std::uint64_t part_bytes = 64 << 20;        ///< larger objects are uploaded in parts
};

/// Opens a bucket with the endpoint, region and keys that the `AWS_*` variables and AWS's two files
/// give. Does not connect yet. Fails with `invalid` if there are no keys, or if a setting asks for
/// something that this client does not do. Keys from a file may be renewed there at any time.
/// `clock` must outlive the bucket.
[[nodiscard]] Result<std::unique_ptr<Bucket>> open(const Location& location,
                                                   const Environment& environment,
                                                   const Clock& clock, const Options& options = {});

}  // namespace vcp::client::s3
