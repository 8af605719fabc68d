// SPDX-License-Identifier: Apache-2.0
#include "outage_tracker.hpp"

#include <cstddef>

#include "vcp/base/logging.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/text/utf8_text.hpp"

namespace vcp::node {

namespace {

/// Limits the warnings per outage, since a reason may contain a number that changes on every retry.
constexpr std::size_t kMaxLoggedReasons = 16;

/// systemd ignores a notification of more than 4096 bytes.
constexpr std::size_t kMaxReasonBytes = 2'000;

}  // namespace

void OutageTracker::failed(std::string_view what, const Error& why) {
  const MutexLock lock(mutex_);
  const bool begins = !outage_;
  if (begins) {
    outage_ = Outage{.since = clock_.now(), .steady_since = std::chrono::steady_clock::now()};
  }
  outage_->reason = reason_of(why);
  const bool is_news =
      outage_->logged.size() < kMaxLoggedReasons && outage_->logged.insert(outage_->reason).second;
  if (begins) {
    spdlog::warn("{}; retrying until the coordinator answers: {}", what, why.message);
  } else {
    spdlog::log(is_news ? spdlog::level::warn : spdlog::level::debug, "{}: {}", what, why.message);
  }
}

void OutageTracker::succeeded() {
  const MutexLock lock(mutex_);
  if (!outage_) return;
  const auto silence = std::chrono::round<std::chrono::seconds>(std::chrono::steady_clock::now() -
                                                                outage_->steady_since);
  spdlog::info("the coordinator is responding again after {} s", silence.count());
  outage_.reset();
}

std::optional<std::string> OutageTracker::outage() const {
  const MutexLock lock(mutex_);
  if (!outage_) return std::nullopt;
  return "has been cut off since " + to_rfc3339(outage_->since) + ": " + outage_->reason;
}

std::string reason_of(const Error& error) {
  const std::string line = plain_text(error.message);
  return std::string(utf8_prefix(line, kMaxReasonBytes));
}

}  // namespace vcp::node
