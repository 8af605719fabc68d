// SPDX-License-Identifier: Apache-2.0
#include "takeover_probe.hpp"

#include <chrono>
#include <cstdint>

namespace vcp::client {

namespace {

constexpr std::chrono::seconds kProbeTimeout{2};
constexpr std::uint64_t kMaxProbeBytes = 64 << 10;

}  // namespace

Async<bool> TakeoverProbe::check() {
  cancelled_ = false;
  successor_.reset();
  for (std::size_t step = 1; step < count_ && !cancelled_; ++step) {
    const std::size_t other = (asked_ + step) % count_;
    const bool other_leads = co_await is_ready(other);
    if (!other_leads || cancelled_) continue;
    const bool own_leads = co_await is_ready(asked_);
    if (!own_leads && !cancelled_) successor_ = other;
    break;
  }
  co_return successor_.has_value();
}

void TakeoverProbe::cancel() {
  cancelled_ = true;
  if (probe_) probe_->close();
}

Async<bool> TakeoverProbe::is_ready(std::size_t server) {
  const Request request{
      .target = "/readyz", .timeout = kProbeTimeout, .max_body_bytes = kMaxProbeBytes};
  probe_ = open_(server);
  const auto response = co_await probe_->send(request);
  // Check the body too, because a captive portal also responds with 200.
  co_return response && response->status == 200 && response->body.contains("\"ready\"");
}

}  // namespace vcp::client
