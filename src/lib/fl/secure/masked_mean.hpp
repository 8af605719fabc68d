// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "center.hpp"
#include "masks.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/fl/secure.hpp"

namespace vcp::fl {

/// Computes w̄ from masked uploads, by adding them and removing the masks that remain.
class MaskedMean final : public Center {
 public:
  /// Opens the uploads for a model with this layout. Fails with `invalid` if one has the wrong
  /// size, a secret is wrong, or the masks do not cancel.
  [[nodiscard]] static Result<std::unique_ptr<MaskedMean>> open(const Layout& layout,
                                                                std::span<const Update> uploads,
                                                                const Unmasking& unmasking);

  Result<> compute(const Tile& tile, std::span<const double> w, std::span<double> center,
                   Workspace& workspace) const override;

  [[nodiscard]] const SecureTotals& totals() const { return totals_; }

 private:
  /// Writes to `out` the sums of the integers that begin at byte `offset` of each upload.
  template <class Word, class SignedWord>
  [[nodiscard]] Result<> sum(std::uint64_t offset, std::span<double> out) const;

  /// Fills in `offsets_`, and returns the number of parameters.
  std::uint64_t locate_tensors(const Layout& layout);

  std::vector<File> files_;
  std::vector<Mask> masks_;
  std::vector<std::uint64_t> offsets_;  // where each tensor of the layout begins in an upload
  SecureTotals totals_;
  std::size_t word_bytes_ = 0;
  double step_ = 0;           // the change of the mean for each unit of the sum
  bool is_relative_ = false;  // whether the step grows with values beyond ±1
};

}  // namespace vcp::fl
