// SPDX-License-Identifier: Apache-2.0
#include "slots.hpp"

namespace vcp::wasm {

Words Slots::read(const WordTypes& types) {
  Words words(types.size());
  for (std::uint32_t i = 0; i < types.size(); ++i) {
    words[i] = types[i] == ValueType::funcref
                   ? read_element(plan_.links_table(), plan_.reference_link(i))
                   : engine_.slot(slot_of(i, types[i]));
  }
  return words;
}

void Slots::write(const WordTypes& types, const Words& words, std::size_t first) {
  for (std::size_t i = 0; i < types.size(); ++i) {
    const auto place = static_cast<std::uint32_t>(first + i);
    if (types[i] == ValueType::funcref) {
      write_element(plan_.links_table(), plan_.reference_link(place), words[i]);
    } else {
      engine_.set_slot(slot_of(place, types[i]), words[i]);
    }
  }
}

Words Slots::read_table(std::uint32_t table) {
  Words elements(engine_.table_size(table));
  for (std::uint32_t i = 0; i < elements.size(); ++i) elements[i] = read_element(table, i);
  return elements;
}

bool Slots::write_table(std::uint32_t table, const Words& elements) {
  const auto size = static_cast<std::uint32_t>(elements.size());
  if (!engine_.grow_table(table, size - engine_.table_size(table))) return false;
  for (std::uint32_t i = 0; i < size; ++i) write_element(table, i, elements[i]);
  return true;
}

std::uint64_t Slots::read_element(std::uint32_t table, std::uint32_t index) {
  const std::uint64_t identity = engine_.identify(table, index);
  if (identity == 0) return 0;
  if (word_of_identity_.empty()) {
    for (std::uint32_t function = 0; function < plan_.module.functions.size(); ++function) {
      word_of_identity_[engine_.identify(plan_.links_table(), function)] =
          canonical_function(plan_.module, function) + 1;
    }
  }
  return word_of_identity_.at(identity);
}

void Slots::write_element(std::uint32_t table, std::uint32_t index, std::uint64_t word) {
  engine_.set_element(table, index,
                      word == 0 ? plan_.null_link() : static_cast<std::uint32_t>(word - 1));
}

}  // namespace vcp::wasm
