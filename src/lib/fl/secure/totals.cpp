// SPDX-License-Identifier: Apache-2.0
#include "totals.hpp"

#include <cstring>
#include <vector>

#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"

namespace vcp::fl {
namespace {

__extension__ using Total = unsigned __int128;
__extension__ using SignedTotal = __int128;

constexpr double kMetricScale = 0x1p56;

/// A zero, the samples, the clipped values, and the number of clients that evaluate.
constexpr std::size_t kLeadingTotals = 4;

/// Returns the number of totals. Each metric has two for training and two for evaluation.
std::size_t count_totals(std::size_t metrics) { return kLeadingTotals + 4 * metrics; }

void add_to_totals(std::span<Total> sums, std::string_view bytes, bool negate) {
  for (std::size_t i = 0; i < sums.size(); ++i) {
    Total term = 0;
    std::memcpy(&term, bytes.data() + i * sizeof term, sizeof term);
    sums[i] += negate ? 0 - term : term;
  }
}

/// Clients newer than release 0.3.0 count themselves in the upper half of each sample count.
std::uint64_t counted_clients(Total samples) { return static_cast<std::uint64_t>(samples >> 64); }

/// Divides pairs of a sample count and a weighted sum.
SecureTotals::Means metric_means(std::span<const std::string> names, std::span<const Total> pairs,
                                 bool all_count) {
  SecureTotals::Means means;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const auto samples = static_cast<std::uint64_t>(pairs[2 * i]);
    if (samples == 0) continue;
    const auto weighted = static_cast<double>(static_cast<SignedTotal>(pairs[2 * i + 1]));
    SecureTotals::Mean& mean = means[names[i]];
    mean = {.value = weighted / kMetricScale / static_cast<double>(samples), .samples = samples};
    if (all_count) mean.clients = counted_clients(pairs[2 * i]);
  }
  return means;
}

}  // namespace

std::uint64_t masked_bytes(std::uint64_t parameters, std::size_t metrics, std::uint64_t bits) {
  return parameters * (bits / 8) + count_totals(metrics) * sizeof(Total);
}

Result<SecureTotals> add_totals(const MaskedTotals& masked, std::uint64_t offset,
                                std::span<const Mask> masks, std::span<const std::string> metrics) {
  std::vector<Total> sums(count_totals(metrics.size()));
  std::string stream(sums.size() * sizeof(Total), '\0');
  for (const auto& [client, bytes] : masked) {
    if (bytes.size() != stream.size()) {
      return fail(Code::invalid, "the totals of " + json::quote(client) + " have the wrong size");
    }
    add_to_totals(sums, bytes, false);
  }
  for (const Mask& mask : masks) {
    mask.generate(offset, stream);
    add_to_totals(sums, stream, mask.was_added);
  }
  if (sums[0] != 0) return fail(Code::invalid, "the masks of the uploads do not cancel");
  const std::span<const Total> pairs = std::span(sums).subspan(kLeadingTotals);
  const bool all_count = counted_clients(sums[1]) == masked.size();
  SecureTotals totals{
      .samples = static_cast<std::uint64_t>(sums[1]),
      .clipped_values = static_cast<std::uint64_t>(sums[2]),
      .evaluators = static_cast<std::uint64_t>(sums[3]),
      .metrics = metric_means(metrics, pairs, all_count),
      .evaluation = metric_means(metrics, pairs.subspan(2 * metrics.size()), all_count)};
  for (auto& [name, mean] : totals.metrics) {
    if (mean.samples == totals.samples) mean.clients = masked.size();  // Each has some samples.
  }
  return totals;
}

Result<SecureTotals> unmask_totals(const MaskedTotals& masked, const Unmasking& unmasking) {
  VCP_TRY_ASSIGN(const auto masks, remaining_masks(unmasking, masked));
  return add_totals(masked, 0, masks, unmasking.metrics);
}

}  // namespace vcp::fl
