// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cohort.hpp"
#include "rule.hpp"
#include "vcp/fl/round.hpp"

namespace vcp::fl {

/// Computes the aggregate w̄ of a cohort, one tile at a time. Thread-safe.
class Center {
 public:
  virtual ~Center() = default;

  /// Returns the preferred number of elements per tile.
  [[nodiscard]] virtual std::size_t tile_elements() const { return kTileElements; }

  /// Writes w̄ for `tile` to `center`. `w` holds the current model's values for the tile.
  [[nodiscard]] virtual Result<> compute(const Tile& tile, std::span<const double> w,
                                         std::span<double> center, Workspace& workspace) const = 0;
};

/// Creates the Center for `rule`: a weighted mean or a coordinate-wise statistic. `files` and
/// `rule` must outlive the result.
[[nodiscard]] Result<std::unique_ptr<Center>> make_center(const CohortFiles& files,
                                                          const Rule& rule,
                                                          const ParallelFor& parallel);

/// The center w + (Σ clip(Δ_k) + noise) / m and the other outputs of a private round.
struct PrivateCenter {
  std::unique_ptr<Center> center;
  std::optional<double> next_clip;
  std::vector<std::string> discarded;
  SecureTotals totals = {};  ///< set instead if the updates are masked
};
[[nodiscard]] Result<PrivateCenter> make_private_center(const CohortFiles& files,
                                                        const PrivateRound& round, Random& random,
                                                        const ParallelFor& parallel);

}  // namespace vcp::fl
