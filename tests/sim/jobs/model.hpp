// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <bit>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/fl/safetensors.hpp"

namespace vcp::sim {

static_assert(std::endian::native == std::endian::little, "safetensors files are little-endian");

/// The owner of all learning jobs. It stores nothing else.
inline constexpr const char* kJobOwner = "physics";

/// Returns the safetensors file of a model with one weight.
[[nodiscard]] inline std::string model_file(double weight) {
  static const std::string kHeader =
      fl::write_header(fl::make_layout({{.name = "w", .dtype = fl::Dtype::f64, .shape = {1}}}, {}));
  return kHeader + std::string(reinterpret_cast<const char*>(&weight), sizeof weight);
}

/// Returns the weight in such a file.
[[nodiscard]] inline std::optional<double> weight_in(std::string_view file) {
  double weight = 0;
  const auto header = fl::parse_header_length(file.substr(0, fl::kLengthBytes));
  if (!header || file.size() != fl::kLengthBytes + *header + sizeof weight) return std::nullopt;
  std::memcpy(&weight, file.data() + file.size() - sizeof weight, sizeof weight);
  return weight;
}

}  // namespace vcp::sim
