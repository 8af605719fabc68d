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

/// Finds out whether a request is silent because its coordinator has lost the lead.
///
/// Silence alone proves nothing: a long poll, a compilation and a backup are silent too. So a
/// request is given up only if another coordinator is ready and its own is not. Both are asked,
/// because two URLs may lead to the same coordinator.
class Lookout {
 public:
  /// Opens a client of the server with this index.
  using Open = std::function<std::unique_ptr<Http>(std::size_t)>;

  /// The request went to the server with the index `asked`, one of `count`.
  Lookout(Open open, std::size_t count, std::size_t asked)
      : open_(std::move(open)), count_(count), asked_(asked) {}

  /// Asks the servers' /readyz, and returns whether another one has taken over.
  [[nodiscard]] Async<bool> look();

  /// Makes a look() that is under way return false.
  void break_off();

  /// The server that the last look() found to have taken over.
  [[nodiscard]] std::optional<std::size_t> successor() const { return successor_; }

 private:
  Async<bool> is_ready(std::size_t server);

  Open open_;
  std::size_t count_;
  std::size_t asked_;
  std::unique_ptr<Http> probe_;
  bool broken_off_ = false;
  std::optional<std::size_t> successor_;
};

}  // namespace vcp::client
