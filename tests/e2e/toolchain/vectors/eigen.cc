// SPDX-License-Identifier: Apache-2.0
// Prints hashes of Eigen's results for the type SCALAR. The parts behind WHOLE compile slowly.
#include <Eigen/Core>
#ifdef WHOLE
#include <Eigen/Dense>
#endif
#include <cstdio>
#include <string_view>

using Scalar = SCALAR;
using Real = Eigen::NumTraits<Scalar>::Real;
using Matrix = Eigen::MatrixX<Scalar>;
using Fixed = Eigen::Matrix4<Scalar>;

static void show(const char* text, const Scalar* values, long count) {
  const std::string_view bytes(reinterpret_cast<const char*>(values), count * sizeof(Scalar));
  std::printf("%s %zx\n", text, std::hash<std::string_view>()(bytes));
}

static void show(const char* text, Scalar value) { show(text, &value, 1); }
static void show(const char* text, const Matrix& matrix) {
  show(text, matrix.data(), matrix.size());
}

#define SHOW(expression) show(#expression, expression)

static Matrix drawn(int rows, int columns) {
  Matrix matrix(rows, columns);
  std::generate(reinterpret_cast<Real*>(matrix.data()),
                reinterpret_cast<Real*>(matrix.data() + matrix.size()),
                [] { return std::rand() / 1e9 + 0.01; });
  return matrix;
}

int main() {
  std::printf("%s %zu\n", Eigen::SimdInstructionSetsInUse(), alignof(Fixed));
  // The inner dimension is large enough to be divided into blocks.
  const Matrix wide = drawn(37, 1501), tall = drawn(1501, 29);
  SHOW(wide * tall);
  SHOW(wide.sum());
#ifndef COMPLEX
  SHOW(wide.maxCoeff());
  SHOW(wide.array().exp());
  SHOW(wide.array().log());
#endif
#ifdef WHOLE
  const Matrix square = drawn(301, 301), right = drawn(301, 50), small = drawn(20, 20);
  const Matrix adjoint = square.adjoint();
  const Fixed fixed = drawn(4, 4);
  SHOW(wide * tall.col(0));
  SHOW(wide.norm());
  SHOW(fixed * fixed);
  SHOW(fixed.sum());
  SHOW(Fixed(fixed.inverse()));
  SHOW(square.partialPivLu().solve(right));
  SHOW(Matrix(adjoint * square + Matrix::Identity(301, 301)).llt().solve(right));
  SHOW(square.householderQr().matrixQR());
  SHOW(Eigen::SelfAdjointEigenSolver<Matrix>(small).eigenvectors());
  SHOW((Eigen::JacobiSVD<Matrix, Eigen::NoQRPreconditioner>(small, Eigen::ComputeFullU).matrixU()));
#endif
}
