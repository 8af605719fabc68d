// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <optional>
#include <span>
#include <vector>

#include "jobs.hpp"
#include "vcp/fl/round.hpp"

namespace vcp::server {

/// A round that is being aggregated on the pool.
struct FlJobs::Closing {
  FlJobId job;
  fl::Round round;
  std::vector<UpdateKey> updates;  ///< the updates to aggregate
  std::vector<Digest> files;       ///< the content that aggregation reads
};

/// The result of aggregating a round. Its files are pinned but not yet referenced.
struct FlJobs::Aggregated {
  struct File {
    Contents::Pin pin;
    std::uint64_t size;

    [[nodiscard]] StoredFile record() const { return {.digest = pin.digest(), .size = size}; }
  };

  File model;
  std::optional<File> optimizer;
  std::optional<double> next_clip;
};

/// Returns the record of a round made up of these updates. For a private job, it omits individual
/// clients and their metrics.
[[nodiscard]] FlRound summarize(const FlJob& job, std::span<const FlUpdate* const> updates);

}  // namespace vcp::server
