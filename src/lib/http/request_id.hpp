// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "vcp/base/random.hpp"

namespace vcp::http {

/// Generates unique request ids. An id consists of 64 bits for the connection, derived from a
/// random seed and a counter, followed by the number of the request on that connection.
class RequestIds {
 public:
  explicit RequestIds(Random& random) : start_(random.next()) {}

  /// Returns the id prefix for a new connection. Thread-safe.
  [[nodiscard]] std::string next_connection();

 private:
  const std::uint64_t start_;
  std::atomic<std::uint64_t> count_ = 0;
};

}  // namespace vcp::http
