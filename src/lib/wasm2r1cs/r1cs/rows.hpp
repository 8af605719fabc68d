// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "linear.hpp"
#include "vcp/zk/field.hpp"

namespace vcp::wasm2r1cs {

/// One term of a linear combination of witness values, with a coefficient in the field.
struct FieldTerm {
  Wire place;
  zk::Fr coefficient;
};
using FieldSum = std::vector<FieldTerm>;

/// A circuit's constraints, each of the form (A·w)(B·w) = C·w, encoded as in an `.r1cs` file.
class Rows {
 public:
  /// The limit on the average size of a row.
  static constexpr std::size_t kMaxAverageBytes = 512;

  /// Creates an empty set of rows. Adding more than `max` throws a `too_large` wasm::Refusal.
  explicit Rows(std::size_t max) : max_(max) {}

  void add(const Linear& a, const Linear& b, const Linear& c);
  void add(const FieldSum& a, const FieldSum& b, const FieldSum& c);

  [[nodiscard]] std::uint32_t count() const { return count_; }
  [[nodiscard]] const std::string& bytes() const { return bytes_; }

 private:
  void begin();

  std::size_t max_;
  std::uint32_t count_ = 0;
  std::string bytes_;
};

}  // namespace vcp::wasm2r1cs
