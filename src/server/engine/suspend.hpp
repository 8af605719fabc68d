// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/async_result.hpp>
#include <utility>

#include "vcp/base/async.hpp"

namespace vcp::server {

/// Suspends the calling coroutine and passes `start` a callback that resumes it with a T. The
/// callback must not be called before `start` returns.
template <class T, class Start>
[[nodiscard]] Async<T> suspend(Start start) {
  return asio::async_initiate<const asio::use_awaitable_t<Executor>, void(T)>(
      [](auto handler, Start begin) {
        begin([handler = std::move(handler)](T value) mutable {
          std::move(handler)(std::move(value));
        });
      },
      use_async, std::move(start));
}

}  // namespace vcp::server
