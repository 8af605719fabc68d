// SPDX-License-Identifier: Apache-2.0
#include "wait_options.hpp"

#include <chrono>
#include <string>

#include "base/options.hpp"
#include "base/signal_callback.hpp"

namespace vcp::cli {

namespace {

constexpr std::uint32_t kMaxTimeoutSeconds = 365 * 24 * 3'600;

/// A coordinator forgets an Idempotency-Key after a day, and would then run a submission twice.
constexpr std::uint32_t kMaxKeepTryingSeconds = 12 * 3'600;

}  // namespace

void declare_wait_options(CLI::App& verb, WaitOptions& options) {
  add_seconds(
      verb, "--timeout", options.timeout_sec,
      "stop waiting after this time, in seconds or like 10m, and exit with 124; the work continues")
      ->check(CLI::Range(1U, kMaxTimeoutSeconds));
  add_seconds(verb, "--keep-trying", options.keep_trying_sec,
              "if the coordinator is away or busy at the start, keep trying for this time, in "
              "seconds or like 10m; nothing is submitted twice")
      ->check(CLI::Range(1U, kMaxKeepTryingSeconds));
}

void apply_wait_options(Session& session, const WaitOptions& options) {
  if (options.timeout_sec) SignalCallback::start_timeout(*options.timeout_sec);
  if (const auto limit = options.keep_trying_sec) {
    wait_when_unreachable(session, "vcp keeps trying for " + std::to_string(*limit) + " s",
                          std::chrono::seconds(*limit));
  }
}

}  // namespace vcp::cli
