// SPDX-License-Identifier: Apache-2.0
#include "vectors.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <limits>

#include "files/output_file.hpp"
#include "output/warning.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

static_assert(std::endian::native == std::endian::little);

void append_float(std::string& bytes, float value) {
  const auto bits = std::bit_cast<std::array<char, sizeof value>>(value);
  bytes.append(bits.data(), bits.size());
}

std::string npy_header(std::size_t rows, std::size_t columns) {
  constexpr std::size_t kHeaderBytes = 128;             // The data must begin at a multiple of 64.
  std::string header("\x93NUMPY\x01\x00\x76\x00", 10);  // version 1.0, and the length of the rest
  header += "{'descr': '<f4', 'fortran_order': False, 'shape': (" + std::to_string(rows) + ", " +
            std::to_string(columns) + "), }";
  header.resize(kHeaderBytes - 1, ' ');
  return header + '\n';
}

}  // namespace

Result<std::string> packed_vector(const json::Value& vector) {
  const auto flaw = [] { return fail(Code::malformed, "a result is not a vector of numbers"); };
  if (!vector.is(json::Kind::array) || vector.size() == 0) return flaw();
  std::string bytes;
  for (const json::Item& each : vector) {
    const std::optional<double> number = each.value.as_double();
    if (!number || std::abs(*number) > std::numeric_limits<float>::max()) return flaw();
    append_float(bytes, static_cast<float>(*number));
  }
  return bytes;
}

Result<> VectorArray::add(std::size_t row, std::string_view output) {
  json::Document document;
  const auto result = document.parse(output);
  const auto vector = result ? result->find("vector") : std::nullopt;
  if (!vector || row >= rows_.size()) {
    return fail(Code::malformed, "the result of item " + std::to_string(row) + " has no vector");
  }
  VCP_TRY_ASSIGN(rows_[row], packed_vector(*vector));
  if (row_bytes_ == 0) row_bytes_ = rows_[row].size();
  if (rows_[row].size() == row_bytes_) return {};
  return fail(Code::malformed, "the vector of item " + std::to_string(row) + " has another length");
}

Result<> VectorArray::save(const std::string& path) const {
  if (row_bytes_ == 0) return fail(Code::invalid, path + " is not written: no item has a result");
  std::string missing;
  while (missing.size() < row_bytes_)
    append_float(missing, std::numeric_limits<float>::quiet_NaN());
  OutputFile file(path);
  VCP_TRY(file.write(npy_header(rows_.size(), row_bytes_ / sizeof(float))));
  for (const std::string& row : rows_) VCP_TRY(file.write(row.empty() ? missing : row));
  if (std::ranges::count(rows_, std::string()) > 0) {
    print_warning(path + " has a row of NaN for each item without a result");
  }
  return file.finish();
}

}  // namespace vcp::cli
