// SPDX-License-Identifier: Apache-2.0
#include "server_limits.hpp"

namespace vcp::cli {

std::string ServerLimits::obstacle_to_size(std::uint64_t size) {
  const auto most = blob_bytes();
  if (!most || size <= *most) return {};
  return "it is larger than the coordinator's max_blob_mb, " + std::to_string(*most >> 20) + " MiB";
}

const ReportedLimits& ServerLimits::reported() {
  if (reported_) return *reported_;
  // The limits are the same in the usage of every owner.
  const auto owners = session_.list("/usage", 1);
  if (!owners || owners->empty()) return reported_.emplace();
  return reported_.emplace(
      parse_response<ReportedLimits>(owners->front()).value_or(ReportedLimits()));
}

}  // namespace vcp::cli
