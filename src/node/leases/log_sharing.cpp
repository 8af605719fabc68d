// SPDX-License-Identifier: Apache-2.0
#include "log_sharing.hpp"

#include <chrono>
#include <utility>

#include "vcp/base/logging.hpp"
#include "vcp/client/backoff.hpp"

namespace vcp::node {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// Programs that finish sooner than this are not worth a request: their result includes the log.
constexpr milliseconds kWorthSharing{500};

/// The interval between checks for new log output.
constexpr milliseconds kCheckInterval{250};

/// How long one request waits for a client to start following.
constexpr seconds kSharingWait{30};

/// How often the list of followed logs is refreshed while there is no new output.
constexpr seconds kRefreshInterval{2};

}  // namespace

Async<void> LogSharing::run(std::function<bool()> over) {
  client::Backoff backoff(random_, seconds(1), seconds(30));
  std::vector<FollowedLog> followed;
  std::chrono::steady_clock::time_point asked;
  while (!over()) {
    if (!lease_table_.has_logs()) {
      followed.clear();
      co_await begun_.wait(std::chrono::minutes(1));
      co_await pause_unless(executor_, kWorthSharing, over);
      continue;
    }
    std::vector<LogPart> parts = lease_table_.logs(followed);
    const bool has_news = !parts.empty() || followed.empty() ||
                          std::chrono::steady_clock::now() >= asked + kRefreshInterval;
    milliseconds pause = kCheckInterval;
    if (has_news) {
      const seconds wait = followed.empty() ? kSharingWait : seconds(0);
      auto response = co_await link_.share_logs(std::move(parts), wait);
      asked = std::chrono::steady_clock::now();
      if (response) {
        backoff.reset();
        followed = std::move(*response);
      } else {
        spdlog::debug("cannot send logs: {}", response.error().message);
        followed.clear();
        pause = backoff.next();
      }
    }
    co_await pause_unless(executor_, pause, over);
  }
}

}  // namespace vcp::node
