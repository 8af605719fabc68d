// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "vcp/base/async.hpp"
#include "vcp/client/http.hpp"

namespace vcp::client {

/// Determines whether a request has stalled because its coordinator has lost leadership.
///
/// A stall alone proves nothing: long polls, compilations and backups also send no data for a
/// while. A request is therefore abandoned only if another coordinator is ready and the original
/// one is not. Both are probed, because two URLs may lead to the same coordinator.
class TakeoverProbe {
 public:
  /// Opens a client for the server with the given index.
  using Open = std::function<std::unique_ptr<Http>(std::size_t)>;

  /// Creates a probe for a request that was sent to server `asked` out of `count`.
  TakeoverProbe(Open open, std::size_t count, std::size_t asked)
      : open_(std::move(open)), count_(count), asked_(asked) {}

  /// Queries /readyz on the servers, and returns whether another server has taken over.
  [[nodiscard]] Async<bool> check();

  /// Makes a check() in progress return false.
  void cancel();

  /// Returns the server that has taken over, according to the last check().
  [[nodiscard]] std::optional<std::size_t> successor() const { return successor_; }

 private:
  Async<bool> is_ready(std::size_t server);

  Open open_;
  std::size_t count_;
  std::size_t asked_;
  std::unique_ptr<Http> probe_;
  bool cancelled_ = false;
  std::optional<std::size_t> successor_;
};

}  // namespace vcp::client
