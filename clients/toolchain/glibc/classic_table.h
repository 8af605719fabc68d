// SPDX-License-Identifier: Apache-2.0
// The table of std::ctype<char>. Programs copy it, for example to make streams skip commas.
#pragma once
#include <array>
#include <locale>

constexpr std::ctype_base::mask classes_of(int c) {
  using Class = std::ctype_base;
  if (c == ' ') return Class::print | Class::space | Class::blank;
  if (c == '\t') return Class::cntrl | Class::space | Class::blank;
  if (c >= '\n' && c <= '\r') return Class::cntrl | Class::space;
  if (c < ' ' || c > '~') return Class::cntrl;
  if (c >= '0' && c <= '9') return Class::print | Class::digit | Class::xdigit;
  const int lower = c | 32;
  if (lower < 'a' || lower > 'z') return Class::print | Class::punct;
  return Class::print | Class::alpha | (c == lower ? Class::lower : Class::upper) |
         (lower <= 'f' ? Class::xdigit : 0);
}

constexpr auto kClassicTable = [] {
  std::array<std::ctype_base::mask, 256> table{};
  for (int c = 0; c < 128; ++c) table[c] = classes_of(c);
  return table;
}();
