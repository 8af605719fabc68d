// SPDX-License-Identifier: Apache-2.0
// Decodes what clients/python/src/ambient_vcp/fl/secure/encoding.py encodes.
#include "masked_mean.hpp"

#include <fcntl.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <map>

#include "totals.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"

namespace vcp::fl {
namespace {

static_assert(std::endian::native == std::endian::little);

constexpr std::uint64_t kLargestSum = (1ULL << 31) - 1;

__extension__ using WidestWord = unsigned __int128;
__extension__ using SignedWidestWord = __int128;

}  // namespace

double weighted_unit(std::uint64_t clients, double range, std::uint64_t max_samples,
                     std::uint64_t bits) {
  const std::uint64_t limit = kLargestSum / clients;
  const double narrow = range * static_cast<double>(max_samples) / static_cast<double>(limit);
  return std::ldexp(narrow, -static_cast<int>((bits - kNarrowBits) / 2));
}

double private_unit(std::uint64_t clients, std::uint64_t honest, double clip, double multiplier) {
  constexpr double kNoiseMargin = 10;
  constexpr std::uint64_t kSpare = 1 << 12;  // clients round the scale of their noise up
  const auto n = static_cast<double>(clients);
  return clip * (n + kNoiseMargin * multiplier * std::sqrt(n / static_cast<double>(honest))) /
         static_cast<double>(kLargestSum - kSpare);
}

Result<std::unique_ptr<MaskedMean>> MaskedMean::open(const Layout& layout,
                                                     std::span<const Update> uploads,
                                                     const Unmasking& unmasking) {
  if (uploads.empty()) return fail(Code::invalid, "a round needs at least one update");
  const std::uint64_t bits = unmasking.bits.value_or(kNarrowBits);
  if (!is_masked_width(bits)) return fail(Code::invalid, "masked values have 32, 64 or 128 bits");
  auto mean = std::make_unique<MaskedMean>();
  mean->word_bytes_ = bits / 8;
  const std::uint64_t parameters = mean->locate_tensors(layout);
  const std::uint64_t end = parameters * mean->word_bytes_;
  MaskedTotals survivors;
  for (const Update& upload : uploads) {
    VCP_TRY_ASSIGN(File file, File::open(upload.file, O_RDONLY));
    VCP_TRY_ASSIGN(const std::uint64_t size, file.size());
    if (size != masked_bytes(parameters, unmasking.metrics.size(), bits)) {
      return fail(Code::invalid, "the upload of client " + json::quote(upload.client_id) +
                                     " does not have the size of the model");
    }
    if (survivors.contains(upload.client_id)) {
      return fail(Code::invalid, "two updates from client " + json::quote(upload.client_id));
    }
    std::string& totals = survivors[upload.client_id];
    totals.resize(size - end);
    VCP_TRY(file.read_at(end, totals));
    mean->files_.push_back(std::move(file));
  }
  VCP_TRY_ASSIGN(mean->masks_, remaining_masks(unmasking, survivors));
  VCP_TRY_ASSIGN(mean->totals_, add_totals(survivors, end, mean->masks_, unmasking.metrics));
  const std::uint64_t weight = unmasking.is_private ? uploads.size() : mean->totals_.samples;
  if (weight == 0) return fail(Code::invalid, "the clients reported no samples");
  mean->step_ = unmasking.unit / static_cast<double>(weight);
  mean->is_relative_ = !unmasking.is_private;
  return mean;
}

template <class Word, class SignedWord>
Result<> MaskedMean::sum(std::uint64_t offset, std::span<double> out) const {
  const std::size_t count = out.size();
  std::vector<Word> sums(count);
  std::vector<Word> terms(count);
  const std::span<char> bytes(reinterpret_cast<char*>(terms.data()), count * sizeof(Word));
  for (const File& file : files_) {
    VCP_TRY(file.read_at(offset, bytes));
    for (std::size_t i = 0; i < count; ++i) sums[i] += terms[i];
  }
  for (const Mask& mask : masks_) {
    mask.generate(offset, bytes);
    if (mask.was_added) {
      for (std::size_t i = 0; i < count; ++i) sums[i] -= terms[i];
    } else {
      for (std::size_t i = 0; i < count; ++i) sums[i] += terms[i];
    }
  }
  for (std::size_t i = 0; i < count; ++i) {
    out[i] = static_cast<double>(static_cast<SignedWord>(sums[i]));
  }
  return {};
}

Result<> MaskedMean::compute(const Tile& tile, std::span<const double> w, std::span<double> center,
                             Workspace& /*workspace*/) const {
  const std::uint64_t offset = offsets_[tile.tensor] + tile.first * word_bytes_;
  const std::span<double> sums = center.first(tile.count);
  Result<> summed;
  if (word_bytes_ == sizeof(std::uint32_t)) {
    summed = sum<std::uint32_t, std::int32_t>(offset, sums);
  } else if (word_bytes_ == sizeof(std::uint64_t)) {
    summed = sum<std::uint64_t, std::int64_t>(offset, sums);
  } else {
    summed = sum<WidestWord, SignedWidestWord>(offset, sums);
  }
  if (!summed) return summed;
  for (std::size_t i = 0; i < tile.count; ++i) {
    const double scale = is_relative_ ? std::max(1.0, std::fabs(w[i])) : 1.0;
    center[i] = w[i] + sums[i] * step_ * scale;
  }
  return {};
}

std::uint64_t MaskedMean::locate_tensors(const Layout& layout) {
  std::map<std::string_view, std::size_t> by_name;
  for (std::size_t i = 0; i < layout.tensors.size(); ++i) {
    if (layout.tensors[i].is_combined()) by_name.emplace(layout.tensors[i].name, i);
  }
  offsets_.resize(layout.tensors.size());
  std::uint64_t parameters = 0;
  for (const auto& [name, i] : by_name) {
    offsets_[i] = parameters * word_bytes_;
    parameters += layout.tensors[i].elements();
  }
  return parameters;
}

}  // namespace vcp::fl
