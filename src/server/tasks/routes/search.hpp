// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <utility>

#include "rest/state.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

/// The longest search for a match. Clients and proxies commonly give up after 30 seconds.
inline constexpr std::chrono::seconds kMaxSearchTime{20};

/// Skips the empty pages of a TaskPage or SetPage, unless time runs out or the server stops. Each
/// call of `read_from(*page.next)` is a job of its own, so that other work gets its turn.
template <class Tasks, class Read>
[[nodiscard]] Async<Result<Tasks>> skip_empty_pages(State& api, Tasks page, const Read& read_from) {
  const Clock& clock = api.clock;
  const Time deadline = clock.steady() + kMaxSearchTime;
  while (page.tasks.empty() && page.next && clock.steady() < deadline && !api.draining()) {
    VCP_CO_TRY_ASSIGN(auto later,
                      co_await api.pools.quick.run([&] { return read_from(*page.next); }));
    page = std::move(later);
  }
  co_return page;
}

}  // namespace vcp::rest
