// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "responses.hpp"
#include "session.hpp"

namespace vcp::cli {

/// The coordinator's limits on sizes. Most commands never meet one, so it is asked at the first
/// use. A limit has no value if the coordinator does not report it.
class ServerLimits {
 public:
  explicit ServerLimits(Session& session) : session_(session) {}

  /// Returns the limit on one blob, and on the files of one result. Release 0.5.0 began to tell it.
  [[nodiscard]] std::optional<std::uint64_t> blob_bytes() { return reported().max_blob_bytes; }

  /// Returns the limit on a task's scratch space. Release 0.7.0 began to tell it.
  [[nodiscard]] std::optional<std::uint64_t> scratch_bytes() {
    return reported().max_scratch_bytes;
  }

  /// Returns why the coordinator takes no file of this size, or "" if nothing is known against it.
  [[nodiscard]] std::string obstacle_to_size(std::uint64_t size);

 private:
  const ReportedLimits& reported();

  Session& session_;
  std::optional<ReportedLimits> reported_;
};

}  // namespace vcp::cli
