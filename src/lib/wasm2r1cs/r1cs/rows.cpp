// SPDX-License-Identifier: Apache-2.0
#include "rows.hpp"

#include <fmt/format.h>

#include "advice.hpp"
#include "vcp/wasm/reader.hpp"

namespace vcp::wasm2r1cs {
namespace {

void append_u32(std::string& out, std::size_t value) {
  for (int shift = 0; shift < 32; shift += 8) out.push_back(static_cast<char>(value >> shift));
}

zk::Fr to_field(Integer value) {
  const bool negative = value < 0;
  const Integer size = negative ? -value : value;
  const zk::Fr scalar = zk::Fr::reduce(
      {static_cast<std::uint64_t>(size), static_cast<std::uint64_t>(size >> 64), 0, 0});
  return negative ? -scalar : scalar;
}

}  // namespace

void Rows::add(const Linear& a, const Linear& b, const Linear& c) {
  begin();
  for (const Linear* sum : {&a, &b, &c}) {
    append_u32(bytes_, sum->terms().size());
    for (const auto& [place, coefficient] : sum->terms()) {
      append_u32(bytes_, place);
      bytes_ += to_field(coefficient).to_le();
    }
  }
}

void Rows::add(const FieldSum& a, const FieldSum& b, const FieldSum& c) {
  begin();
  for (const FieldSum* sum : {&a, &b, &c}) {
    append_u32(bytes_, sum->size());
    for (const auto& [place, coefficient] : *sum) {
      append_u32(bytes_, place);
      bytes_ += coefficient.to_le();
    }
  }
}

void Rows::begin() {
  if (count_ >= max_) {
    wasm::refuse(Code::too_large,
                 fmt::format("the circuit has more than {} constraints. {}", max_, advice::kSize));
  }
  if (bytes_.size() > kMaxAverageBytes * max_) {
    wasm::refuse(Code::too_large, fmt::format("the constraints take more than {} MiB",
                                              kMaxAverageBytes * max_ >> 20U));
  }
  ++count_;
}

}  // namespace vcp::wasm2r1cs
