// SPDX-License-Identifier: Apache-2.0
#include "id_kinds.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

namespace vcp::cli {

namespace {

constexpr std::array<IdKind, 11> kKinds{{
    {"TASK", "/tasks", "task_id", "status"},
    {"TASK_OR_RUN", "/tasks", "task_id", "status", "SET"},
    {"SET", "/sets", "set_id", "status"},
    {"NODE", "/nodes", "node_id", "status"},
    {"MODULE", "/modules", "module_id", "abi"},
    {"BLOB", "/blobs", "blob_id", "size"},
    {"CIRCUIT", "/circuits", "circuit_id", "format"},
    {"JOB", "/fl/jobs", "job_id", "name"},
    {"TOKEN", "/tokens", "token_id", "name"},
    {"INVITATION", "/invitations", "invitation_id", "owner"},
    {"WEBHOOK", "/webhooks", "webhook_id", "url"},
}};

}  // namespace

const IdKind* id_kind(std::string_view type) {
  const auto* const found = std::ranges::find(kKinds, type, &IdKind::type);
  return found == kKinds.end() ? nullptr : found;
}

std::optional<TimeRange> creation_time_range(std::string_view id_prefix) {
  constexpr int kDigits = 12;  // the leading timestamp, in ms (RFC 9562, section 5.7)
  std::uint64_t value = 0;
  int digits = 0;
  for (const char c : id_prefix) {
    if (c == '-') continue;
    const std::size_t digit = std::string_view("0123456789abcdef").find(c);
    if (digit == std::string_view::npos) return std::nullopt;
    if (digits < kDigits) value = value * 16 + digit;
    digits += digits < kDigits ? 1 : 0;
  }
  const int missing = 4 * (kDigits - digits);
  // An id's timestamp may be slightly ahead of its task's, and may exceed the range of RFC 3339.
  constexpr Duration kSlack = std::chrono::seconds(1);
  constexpr std::uint64_t kLatest = 253'402'300'798'000;  // in the year 9999
  const Duration first(std::min(value << missing, kLatest));
  const Duration last(std::min(((value + 1) << missing) - 1, kLatest));
  return TimeRange{.from = Time(std::max(first - kSlack, Duration(0))),
                   .until = Time(last + kSlack)};
}

}  // namespace vcp::cli
