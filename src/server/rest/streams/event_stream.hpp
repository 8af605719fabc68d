// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/async.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/signal.hpp"
#include "vcp/http/route.hpp"

/// Server-sent events, in the format of the HTML standard, section 9.2.
namespace vcp::rest {

inline constexpr std::chrono::seconds kKeepAlive{15};  ///< idle time before a keep-alive is sent

/// Returns the `Last-Event-ID` that a client resumes from. Fails with `invalid` if it is not a
/// number.
[[nodiscard]] Result<std::optional<std::uint64_t>> last_event_id(const http::Request& request);

/// The signal that wakes a stream when there is data to send, a timer fires or it must close.
struct StreamWakeup {
  Signal signal;
  std::atomic<bool> closing = false;
};

/// Sends the response header of a stream. Returns false if the client has disconnected. Afterwards,
/// `wake` is signalled when the stream must close. `after` is the id that the first event follows.
[[nodiscard]] Async<bool> start_events(http::Exchange& exchange, std::shared_ptr<StreamWakeup> wake,
                                       std::optional<std::uint64_t> after = {});

/// Appends an event to `out`. `data` must be a single line, as all our JSON is.
void append_block(std::string& out, std::string_view name, std::string_view data);

/// Returns the final event that tells a client why the server is closing its stream.
[[nodiscard]] std::string dropped_event(std::string_view reason);

}  // namespace vcp::rest
