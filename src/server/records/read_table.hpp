// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <concepts>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::server {

/// Appends the records of a table to `records`, as values or shared pointers: all of them, or those
/// with keys in [first, last). Fails at the first damaged record.
template <class T, class Element>
Result<> read_table(const store::Backend& backend, store::Table table,
                    Result<T> (*decode)(std::string_view), std::vector<Element>& records,
                    std::string_view first = "", std::string_view last = "") {
  Result<> damage;
  const auto visit = [&](std::string_view, std::string_view bytes) {
    Result<T> record = decode(bytes);
    if (!record) {
      damage = std::unexpected(record.error());
    } else if constexpr (std::same_as<T, Element>) {
      records.push_back(std::move(*record));
    } else {
      records.push_back(std::make_shared<T>(std::move(*record)));
    }
    return damage.has_value();
  };
  const Result<> scanned = backend.scan(table, first, last, store::Order::ascending, visit);
  return scanned ? damage : scanned;
}

}  // namespace vcp::server
