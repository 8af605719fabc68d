// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "state/content/contents.hpp"
#include "state/training/entry.hpp"
#include "vcp/base/random.hpp"
#include "vcp/fl/round.hpp"

namespace vcp::server {

/// The inputs for closing a round, copied from the job so that the pool can work without a lock.
struct FlAggregation {
  FlJobId job;
  fl::Round round;
  std::vector<FlJobEntry::UpdateKey> updates;  ///< the updates to aggregate
  std::vector<Digest> files;                   ///< the content that aggregation reads
};

/// The result of aggregating a round. Its files are pinned but not yet referenced.
struct FlAggregated {
  struct File {
    Contents::Pin pin;
    std::uint64_t size;

    [[nodiscard]] StoredFile record() const { return {.digest = pin.digest(), .size = size}; }
  };

  File model;
  std::optional<File> optimizer;
  std::optional<double> next_clip;
  fl::SecureTotals totals = {};
};

/// Returns the inputs for aggregating the job's pending updates.
[[nodiscard]] FlAggregation plan_aggregation(const FlJobEntry& entry, Contents& contents);

/// Computes the next model and moves the new files into the content store. May take seconds.
[[nodiscard]] Result<FlAggregated> aggregate(const FlAggregation& aggregation, Contents& contents,
                                             Random& random, std::size_t threads);

}  // namespace vcp::server
