// SPDX-License-Identifier: Apache-2.0
#include "encoding.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <utility>
#include <vector>

#include "vcp/wasm/sections.hpp"

namespace vcp::wasm::encode {
namespace {

std::string sized(std::string_view content) { return number(content.size()).append(content); }

std::string value_types(const std::vector<ValueType>& types) {
  std::string encoded;
  for (const ValueType type : types) encoded += value_type(type);
  return sized(encoded);
}

std::string export_entry(std::string_view name, ExternKind kind, std::uint64_t index) {
  return sized(name) + indexed(std::to_underlying(kind), index);
}

/// The sections of a module, to which entries can be added.
class Sections {
 public:
  explicit Sections(std::string_view binary) : header_(binary.substr(0, kHeaderBytes)) {
    for_each_section(binary, [this](Section id, Reader content, std::string_view encoding) {
      if (id == Section::custom) {
        custom_.append(encoding);
      } else {
        const std::uint32_t first_number = content.u32();
        sections_[id] = {first_number, std::string(content.take(content.remaining()))};
      }
    });
  }

  /// Appends an entry to a section, and returns its index.
  std::uint32_t add(Section id, std::string_view entry) {
    sections_[id].second.append(entry);
    return sections_[id].first++;
  }

  [[nodiscard]] std::string binary() const {
    using enum Section;
    std::string whole(header_);
    for (const Section id : {types, imports, functions, tables, memories, tags, globals, exports,
                             start, elements, data_count, code, data}) {
      if (const auto found = sections_.find(id); found != sections_.end()) {
        append_section(whole, id, number(found->second.first) + found->second.second);
      }
    }
    return whole + custom_;
  }

 private:
  std::string_view header_;
  std::map<Section, std::pair<std::uint32_t, std::string>> sections_;  ///< counts and entries
  std::string custom_;
};

}  // namespace

std::string bytes(std::initializer_list<int> values) {
  std::string encoded;
  for (const int value : values) encoded.push_back(static_cast<char>(value));
  return encoded;
}

std::string number(std::uint64_t value) {
  std::string encoded;
  append_unsigned(encoded, value);
  return encoded;
}

std::string i32_const(std::int32_t value) {
  std::string encoded = bytes({0x41});
  append_signed(encoded, value);
  return encoded;
}

std::string value_type(ValueType type) {
  constexpr std::array kCodes{0x7f, 0x7e, 0x7d, 0x7c, 0x7b, 0x70, 0x69};
  return bytes({kCodes.at(std::to_underlying(type))});
}

std::string indexed(int opcode, std::uint64_t index) { return bytes({opcode}) + number(index); }

std::string with_functions(std::string_view binary, std::span<const Function> functions) {
  Sections sections(binary);
  for (const auto& [type, body, name] : functions) {
    const std::uint32_t type_index = sections.add(
        Section::types, bytes({0x60}) + value_types(type.params) + value_types(type.results));
    const std::uint32_t index = sections.add(Section::functions, number(type_index));
    sections.add(Section::code, sized(body + bytes({0x0b})));
    if (!name.empty()) {
      sections.add(Section::exports, export_entry(name, ExternKind::function, index));
    }
  }
  return sections.binary();
}

std::string with_export(std::string_view binary, std::string_view name, ExternKind kind,
                        std::uint32_t index) {
  Sections sections(binary);
  sections.add(Section::exports, export_entry(name, kind, index));
  return sections.binary();
}

}  // namespace vcp::wasm::encode
