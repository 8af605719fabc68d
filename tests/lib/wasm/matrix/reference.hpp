// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cmath>
#include <cstdint>
#include <limits>
#include <set>
#include <span>
#include <vector>

#include "matrix/arguments.hpp"
#include "matrix/matrix.hpp"

/// The product and its checks as the manual defines them, element by element.
namespace vcp::wasm::matrix::reference {

template <class T>
T& at(const Matrix<T>& matrix, Index i, Index j) {
  return matrix.data[i * matrix.row_stride + j * matrix.column_stride];
}

template <class T>
void multiply(const Product<T>& product) {
  const auto& [alpha, a, b, beta, c] = product;
  if (c.columns == 0) return;  // Billions of empty rows cost no gas, but would take minutes here.
  for (Index i = 0; i < c.rows; ++i) {
    for (Index j = 0; j < c.columns; ++j) {
      T sum = 0;
      for (Index p = 0; alpha != 0 && p < a.columns; ++p) {
        sum = std::fma(at(a, i, p), at(b, p, j), sum);
      }
      const T result = beta == 0 ? alpha * sum : std::fma(alpha, sum, beta * at(c, i, j));
      at(c, i, j) = std::isnan(result) ? std::numeric_limits<T>::quiet_NaN() : result;
    }
  }
}

/// Returns the address of each element.
inline std::vector<Index> addresses(const Operand& operand, Index rows, Index columns, Index size) {
  std::vector<Index> all;
  for (Index i = 0; i < rows * columns; ++i) {
    const Index offset = i / columns * operand.row_stride + i % columns * operand.column_stride;
    all.push_back(operand.address + offset * size);
  }
  return all;
}

/// Returns true if all elements are aligned and in the memory, and those of C are used only once.
inline bool is_safe(const Arguments& given, Index memory_bytes) {
  const Index size = given.bits / 8;
  std::set<Index> used;
  for (const Index address : addresses(given.a, given.m, given.k, size)) used.insert(address);
  for (const Index address : addresses(given.b, given.k, given.n, size)) used.insert(address);
  for (const Index address : addresses(given.c, given.m, given.n, size)) {
    if (!used.insert(address).second) return false;
  }
  for (const Index address : used) {
    if (address < 0 || address + size > memory_bytes || address % size != 0) return false;
  }
  return true;
}

template <class T>
void compute_as(const Arguments& given, std::span<std::uint8_t> memory) {
  const auto data = [memory](const Operand& operand) {
    return reinterpret_cast<T*>(memory.data() + operand.address % memory.size());
  };
  const auto& [bits, m, n, k, alpha, a, b, beta, c] = given;
  multiply<T>({static_cast<T>(alpha),
               {data(a), m, k, a.row_stride, a.column_stride},
               {data(b), k, n, b.row_stride, b.column_stride},
               static_cast<T>(beta),
               {data(c), m, n, c.row_stride, c.column_stride}});
}

/// Returns true if arguments that passed `check` are treated correctly: safe ones give the
/// reference's bits, and others are refused without a write.
inline bool agrees(const InstructionSet& set, const Arguments& given,
                   std::vector<std::uint8_t> memory) {
  std::vector<std::uint8_t> expected = memory;
  const bool safe = is_safe(given, std::ssize(memory));
  if (safe) (given.bits == 32 ? compute_as<float> : compute_as<double>)(given, expected);
  Pacer pacer([] { return false; });
  return compute(set, given, memory, pacer).has_value() == safe && memory == expected;
}

}  // namespace vcp::wasm::matrix::reference
