// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>
#include <vector>

namespace vcp::wasm2r1cs {

/// An S-expression of the WebAssembly text format: a word, a string, or a parenthesised list.
struct Expression {
  std::string_view text;
  std::vector<Expression> items = {};

  /// Returns "module" for (module …), or an empty string for a word.
  [[nodiscard]] std::string_view head() const { return items.empty() ? "" : items.front().text; }
};

/// Parses all expressions in well-formed text, skipping comments.
std::vector<Expression> read_expressions(std::string_view text);

}  // namespace vcp::wasm2r1cs
