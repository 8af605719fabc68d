// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "parameter.hpp"
#include "state/tasks/task_filter.hpp"

namespace vcp::rest::param {

/// One or more names of a Named enumeration, separated by commas.
template <class Enum>
struct Choices {
  [[nodiscard]] static Parsed<server::EnumSet<Enum>> parse(std::string_view text) {
    server::EnumSet<Enum> values;
    while (true) {
      const std::size_t comma = text.find(',');
      const Parsed<Enum> value = Choice<Enum>{}.parse(text.substr(0, comma));
      if (!value) {
        return std::unexpected("must be one or more of " + names(", ") + ", separated by commas");
      }
      values.add(*value);
      if (comma == std::string_view::npos) return values;
      text.remove_prefix(comma + 1);
    }
  }

  [[nodiscard]] static Schema schema() {
    const std::string any = names("|");
    return Schema::string().pattern("^(" + any + ")(,(" + any + "))*$");
  }

  [[nodiscard]] static std::string names(std::string_view separator) {
    std::string all;
    for (const std::string_view name : names_of(Enum{})) {
      if (!all.empty()) all += separator;
      all += name;
    }
    return all;
  }
};

}  // namespace vcp::rest::param
