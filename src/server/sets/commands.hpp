// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/command.hpp"
#include "vcp/model/set.hpp"

namespace vcp::server {

/// Creates an empty set. Fails with `no_space` if the owner has reached its quota of objects.
struct CreateSet {
  model::SetSpec spec;

  [[nodiscard]] Result<model::SetPtr> run(Transaction& transaction) const;
};

/// Cancels the tasks of a set. Fails with `conflict` if the set has ended.
struct CancelSet {
  model::SetId id;

  [[nodiscard]] Result<model::SetPtr> run(Transaction& transaction) const;
};

/// Yields the current record of a set. Changes nothing.
struct GetSet {
  model::SetId id;

  [[nodiscard]] Result<model::SetPtr> run(Transaction& transaction) const;
};

}  // namespace vcp::server
