// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"

/// Converts embeddings to binary forms.
namespace vcp::cli {

/// Returns the numbers of a JSON array as little-endian floats of 32 bits. Fails with `malformed`
/// if it is anything else, or empty.
[[nodiscard]] Result<std::string> packed_vector(const json::Value& vector);

/// The embeddings of a set, as one array in NumPy's format.
class VectorArray {
 public:
  explicit VectorArray(std::size_t rows) : rows_(rows) {}

  /// Takes a row from the output of `infer embed`.
  [[nodiscard]] Result<> add(std::size_t row, std::string_view output);

  /// Writes the array. An item without a result gets a row of NaN, so that no other row moves.
  [[nodiscard]] Result<> save(const std::string& path) const;

 private:
  std::vector<std::string> rows_;
  std::size_t row_bytes_ = 0;
};

}  // namespace vcp::cli
