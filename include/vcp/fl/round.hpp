// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/fl/parallel.hpp"
#include "vcp/fl/privacy.hpp"
#include "vcp/fl/roles.hpp"
#include "vcp/fl/secure.hpp"
#include "vcp/fl/strategy.hpp"

namespace vcp::fl {

/// The maximum sample count of an update. A double holds every integer up to this exactly.
inline constexpr std::uint64_t kMaxSamples = 1ULL << 53;

/// The contents of an update's file.
enum class Kind : std::uint8_t {
  weights,  ///< the client's model
  delta,    ///< the client's model minus the model that it started from
};

[[nodiscard]] std::span<const std::string_view> names_of(Kind);

/// An accepted update that has been validated by IncomingModel and stored on disk.
struct Update {
  std::string client_id;
  std::filesystem::path file;
  std::uint64_t num_samples = 1;  ///< 1 to 2^53
  Kind kind = Kind::weights;
  std::uint64_t staleness = 0;      ///< model versions behind; nonzero only for fedbuff
  std::filesystem::path base = {};  ///< the starting model, for a stale update of kind weights
};

/// The inputs and output paths for closing a round.
struct Round {
  Strategy strategy;  ///< as returned by validate_strategy()
  std::filesystem::path model;
  std::vector<Update> updates;                 ///< in any order
  std::optional<std::filesystem::path> state;  ///< the previous round's optimizer state, if any
  std::optional<PrivateRound> privacy;
  std::filesystem::path next_model;  ///< output path
  std::filesystem::path next_state;  ///< output path, used only if the strategy keeps state
  TensorRoles tensors = {};
  double variance_floor = 0;  ///< without `privacy`: the scale of noise that the clients added
  std::optional<Unmasking> unmasking = {};  ///< set if the updates are masked
};

struct RoundOutcome {
  bool has_state = false;              ///< whether `next_state` was written
  std::optional<double> next_clip;     ///< for adaptive clipping
  std::vector<std::string> discarded;  ///< client ids in a private round; never publish them
  SecureTotals totals = {};            ///< of masked updates
};

/// Computes the next global model. Writes the server optimizer's state and then the model; each
/// file is written atomically and synced. The output is deterministic, regardless of the order of
/// the updates and the number of threads (for a private round, given the same `random` bytes). Uses
/// a few megabytes per thread for a model of any size, and keeps one file open per update.
///
/// Fails with `invalid`, and writes nothing, if a file does not match the model, if there are no
/// updates, if a client has two updates for one version, or if the next model would not be finite.
/// A private round needs a finite, positive noise scale. `random` must be cryptographically secure.
[[nodiscard]] Result<RoundOutcome> close_round(const Round& round, Random& random,
                                               const ParallelFor& parallel);

/// The norms of an update's Δ over the combined tensors. Finite unless an F64 model overflows them.
struct Norms {
  double l1;
  double l2;
};

/// Computes the norms of `update`, so that a private job can reject non-finite ones on upload.
[[nodiscard]] Result<Norms> update_norms(const std::filesystem::path& model, const Update& update,
                                         const ParallelFor& parallel,
                                         const TensorRoles& roles = {});

}  // namespace vcp::fl
