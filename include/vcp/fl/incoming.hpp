// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"
#include "vcp/fl/roles.hpp"
#include "vcp/fl/safetensors.hpp"

namespace vcp::fl {

/// Validates a model or an update as its bytes arrive, without holding all of it in memory. Checks
/// the header with parse_header(), then that combined values are finite, and finally the length.
/// Buffers only the header and at most seven bytes of data. The first error is final. Not
/// thread-safe.
class IncomingModel {
 public:
  /// Expects an initial global model, which may have any tensors but needs at least one parameter.
  IncomingModel() = default;
  explicit IncomingModel(TensorRoles roles) : roles_(std::move(roles)) {}

  /// Expects an update with the tensors of `expected`, in any order. Frozen ones are optional.
  explicit IncomingModel(Layout expected) : expected_(std::move(expected)) {}

  /// Validates the next chunk, which may have any size.
  [[nodiscard]] Result<> append(std::string_view bytes);

  /// Returns the layout. Call it after the last chunk; fails with `invalid` if bytes are missing.
  [[nodiscard]] Result<Layout> finish();

 private:
  [[nodiscard]] Result<> take_header(std::string_view& bytes);
  [[nodiscard]] Result<> accept(std::string_view json);
  [[nodiscard]] Result<> take_data(std::string_view& bytes);
  [[nodiscard]] Result<> check_finite(const Tensor& tensor, std::string_view bytes);

  TensorRoles roles_;
  std::optional<Layout> expected_;
  std::optional<Layout> layout_;
  std::string pending_;         // a partial header, or a value split between two chunks
  std::uint64_t position_ = 0;  // data bytes checked so far
  std::size_t tensor_ = 0;      // index of the tensor that contains `position_`
};

}  // namespace vcp::fl
