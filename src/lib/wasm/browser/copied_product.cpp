// SPDX-License-Identifier: Apache-2.0
#include "copied_product.hpp"

#include <vector>

#include "matrix/product.hpp"
#include "vcp/base/try.hpp"
#include "worker.hpp"

namespace vcp::wasm {
namespace {

using matrix::Index;

/// A matrix of the program without the gaps between its elements.
template <class T>
class CopiedMatrix {
 public:
  CopiedMatrix(const matrix::Operand& operand, Index rows, Index columns)
      : operand_(operand),
        rows_(rows),
        columns_(columns),
        is_by_rows_(columns > 1 && (operand.column_stride == 1 || rows == 1)) {
    if (static_cast<std::uint64_t>(rows * columns) > elements_.max_size()) {
      worker::give_up("a matrix is too large for this browser");
    }
    elements_.resize(static_cast<std::size_t>(rows * columns));
    for_each_run(worker::read_memory);
  }

  void write_back() { for_each_run(worker::write_memory); }

  template <class Element>
  matrix::Matrix<Element> view() {
    return {elements_.data(), rows_, columns_, is_by_rows_ ? columns_ : 1, is_by_rows_ ? 1 : rows_};
  }

 private:
  /// Calls `transfer(address, copy, bytes)` for the elements that are contiguous in both memories.
  void for_each_run(const auto& transfer) {
    const Index length = is_by_rows_ ? columns_ : rows_;
    const Index stride = is_by_rows_ ? operand_.column_stride : operand_.row_stride;
    const Index line_stride = is_by_rows_ ? operand_.row_stride : operand_.column_stride;
    const Index run = stride == 1 ? length : 1;
    for (Index i = 0; i < rows_ * columns_; i += run) {
      const Index element = i / length * line_stride + i % length * stride;
      transfer(static_cast<std::uint32_t>(operand_.address + element * Index{sizeof(T)}),
               elements_.data() + i, static_cast<std::size_t>(run) * sizeof(T));
    }
  }

  matrix::Operand operand_;
  Index rows_;
  Index columns_;
  bool is_by_rows_;
  std::vector<T> elements_;
};

template <class T>
void multiply_copies_of(const matrix::Arguments& given, matrix::Pacer& pacer) {
  CopiedMatrix<T> a(given.a, given.m, given.k);
  CopiedMatrix<T> b(given.b, given.k, given.n);
  CopiedMatrix<T> c(given.c, given.m, given.n);
  const matrix::Product<T> product{static_cast<T>(given.alpha), a.template view<const T>(),
                                   b.template view<const T>(), static_cast<T>(given.beta),
                                   c.template view<T>()};
  matrix::multiply(matrix::kPortable, product, pacer);
  c.write_back();
}

}  // namespace

Result<> multiply_copies(const matrix::Arguments& arguments, matrix::Pacer& pacer) {
  VCP_TRY_ASSIGN(const bool has_work, matrix::check_overlap(arguments, pacer));
  if (!has_work) return {};
  if (arguments.bits == 32) {
    multiply_copies_of<float>(arguments, pacer);
  } else {
    multiply_copies_of<double>(arguments, pacer);
  }
  return {};
}

}  // namespace vcp::wasm
