// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

#include "rest/parameter.hpp"
#include "rest/state.hpp"

namespace vcp::rest {

inline constexpr Parameter kSetId{"id", param::Id<model::SetId>{}, "The set's id."};

/// Returns the set named in the path, if the caller may see it.
[[nodiscard]] Result<model::SetPtr> find_set(State& api, const http::Request& request);

/// Prevents other requests from retrying or deleting the set. Fails with `conflict` if another
/// request is already doing so.
[[nodiscard]] Result<InFlightKeys::Hold> hold_set(State& api, const model::SetId& id);

using RowVisitor = std::function<Result<>(const model::TaskPtr&)>;

/// Visits the tasks of a set in order, on a pool, until a visit fails.
[[nodiscard]] Async<Result<>> for_each_row(State& api, model::SetId id, const RowVisitor& visit);

}  // namespace vcp::rest
