// SPDX-License-Identifier: Apache-2.0
#include "instantiation.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "decode/values.hpp"
#include "metering.hpp"

namespace vcp::wasm {
namespace {

/// In a module with more data segments than this, neighbours are charged as one segment that
/// includes the gaps. All gaps together may be as large as the second constant.
constexpr std::size_t kFewSegments = 100;
constexpr std::size_t kMaxGapBytes = std::size_t{32} << 20;

/// The gas of the code that initializes an instance. It is paid at each bulk operation and before
/// the start function, so whatever follows the last of those is free.
class Bill {
 public:
  void add(std::uint64_t gas) {
    is_empty_ = false;
    unpaid_ += gas;
  }

  void pay() { paid_ += std::exchange(unpaid_, 0); }

  /// Includes one unit for entering the code, if there is any.
  [[nodiscard]] std::uint64_t total() const { return is_empty_ ? 0 : 1 + paid_; }

 private:
  bool is_empty_ = true;
  std::uint64_t unpaid_ = 0;
  std::uint64_t paid_ = 0;
};

std::uint64_t length_of(const ConstantExpression& expression) {
  Reader in(expression.encoding);
  return count_constant_instructions(in);
}

std::uint64_t element_instructions(const DecodedModule::ElementSegment& segment) {
  std::uint64_t count = 0;
  for (Reader in(segment.elements); segment.has_expressions && !in.at_end();) {
    count += count_constant_instructions(in);
  }
  return count;
}

void bill_globals(const DecodedModule& module, Bill& bill) {
  for (const DecodedModule::Global& global : module.globals) {
    const std::uint64_t length = length_of(global.value);
    const bool is_literal = length == 1 && global.type != ValueType::funcref &&
                            Reader(global.value.encoding).peek() != op::global_get;
    if (!is_literal) bill.add(length);
  }
}

/// Returns true if the compiler can apply an active segment to its table.
bool is_static(const DecodedModule& module, const DecodedModule::ElementSegment& segment) {
  const std::optional<std::int32_t> offset = segment.offset->literal();
  if (!offset || segment.has_expressions || segment.table >= module.tables.size()) return false;
  const std::uint64_t end = std::uint64_t{static_cast<std::uint32_t>(*offset)} + segment.count;
  return end <= module.tables[segment.table].min;
}

void bill_elements(const DecodedModule& module, Bill& bill) {
  for (const DecodedModule::ElementSegment& segment : module.elements) {
    if (segment.is_passive) bill.add(element_instructions(segment));
  }
  bool all_are_static = true;
  for (const DecodedModule::ElementSegment& segment : module.elements) {
    if (!segment.offset) continue;
    all_are_static = all_are_static && is_static(module, segment);
    if (all_are_static) continue;
    bill.add(length_of(*segment.offset) + segment.count);
    if (segment.count > kSmallBulkLength) bill.pay();
    bill.add(element_instructions(segment));
  }
}

void bill_joined_data(std::vector<MemoryPiece> pieces, std::size_t max_gap, Bill& bill) {
  std::ranges::sort(pieces, {}, &MemoryPiece::address);
  std::optional<std::uint64_t> end;
  for (const MemoryPiece& piece : pieces) {
    if (!end || piece.address > *end + max_gap) {
      bill.add(1);
      end = piece.address;
    }
    const std::uint64_t new_end = std::max(*end, std::uint64_t{piece.address} + piece.bytes.size());
    bill.add(new_end - *end);
    bill.pay();
    end = new_end;
  }
}

void bill_data(const DecodedModule& module, Bill& bill) {
  if (module.data.size() > kFewSegments) {
    if (auto pieces = initial_memory(module)) {
      return bill_joined_data(std::move(*pieces), kMaxGapBytes / module.data.size(), bill);
    }
  }
  for (const auto& [offset, bytes] : module.data) {
    if (!offset) continue;
    bill.add(length_of(*offset) + bytes.size());
    bill.pay();
  }
}

}  // namespace

std::optional<std::vector<MemoryPiece>> initial_memory(const DecodedModule& module) {
  std::vector<MemoryPiece> pieces;
  for (const auto& [offset, bytes] : module.data) {
    if (!offset) continue;
    const std::optional<std::int32_t> literal = offset->literal();
    if (!literal) return std::nullopt;
    const auto address = static_cast<std::uint32_t>(*literal);
    if (std::uint64_t{address} + bytes.size() > module.memory_min_bytes()) return std::nullopt;
    pieces.push_back({.address = address, .bytes = bytes});
  }
  return pieces;
}

std::uint64_t instantiation_gas(const DecodedModule& module) {
  Bill bill;
  bill_globals(module, bill);
  bill_elements(module, bill);
  bill_data(module, bill);
  if (module.start) {
    bill.add(1);
    bill.pay();
  }
  return bill.total();
}

}  // namespace vcp::wasm
