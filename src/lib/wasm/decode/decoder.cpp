// SPDX-License-Identifier: Apache-2.0
#include "vcp/wasm/decoder.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "foreign.hpp"
#include "function_body.hpp"
#include "values.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/wasm/sections.hpp"

namespace vcp::wasm {
namespace {

constexpr std::string_view kMagic{"\0asm", 4};

constexpr std::size_t kFunctionsOfLargeModule = 400'000;

/// Reads a module section by section (Core 2.0, section 5.5).
class SectionDecoder {
 public:
  SectionDecoder(std::string_view binary, const ShapeLimits& limits)
      : reader_(binary), limits_(limits) {
    module_.binary = binary;
    if (binary.size() > kLargeModuleBytes) {
      limits_.functions = std::max(limits.functions, kFunctionsOfLargeModule);
    }
  }

  DecodedModule run() {
    read_header();
    while (!reader_.at_end()) read_section();
    if (module_.bodies.size() != module_.functions.size() - module_.imported_functions) {
      reader_.malformed("functions without bodies");
    }
    // Nodes of release 0.2.0 cannot run such a module, and would disagree with the others.
    if (module_.throws && module_.memory_min_bytes() == 0) {
      refuse("a module that throws exceptions needs an initial memory of at least one page");
    }
    return std::move(module_);
  }

 private:
  void read_header() {
    if (reader_.remaining() < kHeaderBytes || reader_.take(4) != kMagic) {
      refuse(Code::malformed, "not a WebAssembly module: it does not begin with \\0asm");
    }
    const std::string_view version = reader_.take(4);
    if (version == std::string_view("\x01\0\0\0", 4)) return;
    if (version.substr(2) == std::string_view("\x01\0", 2)) {
      refuse(
          "this is a component, and components are not supported: build the program for "
          "wasm32-wasip1 instead of wasm32-wasip2");
    }
    reader_.malformed("a version other than 1");
  }

  void read_section() {
    const std::uint8_t id = reader_.byte();
    Reader section = reader_.part(reader_.u32());
    if (Section{id} == Section::custom) return;
    check_order(id);
    switch (Section{id}) {
      case Section::types:
        read_types(section);
        break;
      case Section::imports:
        read_imports(section);
        break;
      case Section::functions:
        read_functions(section);
        break;
      case Section::tables:
        read_tables(section);
        break;
      case Section::memories:
        read_memories(section);
        break;
      case Section::globals:
        read_globals(section);
        break;
      case Section::exports:
        read_exports(section);
        break;
      case Section::start:
        module_.start = section.u32();
        break;
      case Section::elements:
        read_elements(section);
        break;
      case Section::data_count:
        section.u32();
        break;
      case Section::code:
        read_code(section);
        break;
      case Section::data:
        read_data(section);
        break;
      case Section::tags:
        read_tags(section);
        break;
      default:
        section.malformed("an unknown section");
    }
    if (!section.at_end()) section.malformed("extra bytes at the end of a section");
  }

  /// Checks that each section appears once and in order. The order differs from that of the ids.
  void check_order(std::uint8_t id) {
    constexpr std::array<std::uint8_t, 14> kRank{0, 1, 2, 3, 4, 5, 7, 8, 9, 10, 12, 13, 11, 6};
    if (id >= kRank.size()) reader_.malformed("an unknown section");
    if (kRank[id] <= last_rank_) reader_.malformed("a section out of order");
    last_rank_ = kRank[id];
  }

  void read_types(Reader& in) {
    const std::uint32_t count = in.count("types", limits_.types, 3);
    module_.types.reserve(count);
    for (std::uint32_t i = 0; i < count; ++i) {
      const std::uint8_t form = in.byte();
      if (form == 0x4e || form == 0x4f || form == 0x50 || form == 0x5e || form == 0x5f) {
        refuse(fmt::format("GC is not supported; type {} is a struct, an array or a subtype", i));
      }
      if (form != 0x60) in.malformed("an unknown kind of type");
      FunctionType& type = module_.types.emplace_back();
      type.params = read_values(in, "parameters in one type", limits_.params);
      type.results = read_values(in, "results in one type", limits_.results);
    }
  }

  static std::vector<ValueType> read_values(Reader& in, std::string_view what, std::size_t limit) {
    const std::uint32_t count = in.count(what, limit);
    std::vector<ValueType> values;
    values.reserve(count);
    for (std::uint32_t i = 0; i < count; ++i) values.push_back(read_value_type(in));
    return values;
  }

  void read_imports(Reader& in) {
    const std::uint32_t count = in.count("imports", limits_.imports, 4);
    for (std::uint32_t i = 0; i < count; ++i) read_import(in);
    module_.imported_functions = module_.functions.size();
  }

  void read_import(Reader& in) {
    DecodedModule::Import& item = module_.imports.emplace_back();
    item.module = read_name(in);
    item.name = read_name(in);
    item.kind = ExternKind{in.byte()};
    switch (item.kind) {
      case ExternKind::function:
        module_.functions.push_back(read_type_index(in));
        break;
      case ExternKind::table:
        read_table_type(in);
        break;
      case ExternKind::memory:
        read_memory_type(in);
        break;
      case ExternKind::global:
        read_global_type(in);
        break;
      case ExternKind::tag:
        read_tag(in);
        break;
      default:
        in.malformed("an unknown kind of import");
    }
  }

  void read_functions(Reader& in) {
    const std::uint32_t count = in.count("functions", limits_.functions);
    module_.functions.reserve(module_.functions.size() + count);
    for (std::uint32_t i = 0; i < count; ++i) module_.functions.push_back(read_type_index(in));
  }

  void read_tables(Reader& in) {
    const std::uint32_t count = in.count("tables", limits_.tables, 3);
    for (std::uint32_t i = 0; i < count; ++i) {
      if (in.peek() == 0x40) refuse("GC is not supported; a table has an initial value");
      const std::uint32_t elements = module_.tables.emplace_back(read_table_type(in)).min;
      if (elements > limits_.table_elements) {
        refuse(fmt::format("table {} has {} elements; at most {} are allowed", i, elements,
                           limits_.table_elements));
      }
    }
  }

  void read_memories(Reader& in) {
    const std::uint32_t count = in.u32();
    if (count > 1)
      refuse(fmt::format("multiple memories are not supported; the module has {}", count));
    if (count == 1) module_.memory = read_memory_type(in);
  }

  void read_tags(Reader& in) {
    const std::uint32_t count = in.count("tags", limits_.types, 2);
    for (std::uint32_t i = 0; i < count; ++i) read_tag(in);
  }

  void read_tag(Reader& in) const {
    if (in.byte() != 0) in.malformed("an unknown kind of tag");
    if (!module_.types[read_type_index(in)].results.empty())
      in.malformed("a tag whose type has results");
  }

  void read_globals(Reader& in) {
    const std::uint32_t count = in.count("globals", limits_.globals, 4);
    for (std::uint32_t i = 0; i < count; ++i) {
      const auto [type, is_mutable] = read_global_type(in);
      module_.is_mutable.push_back(is_mutable);
      module_.globals.push_back({.type = type, .value = read_constant_expression(in)});
    }
  }

  void read_exports(Reader& in) {
    const std::uint32_t count = in.count("exports", limits_.exports, 3);
    for (std::uint32_t i = 0; i < count; ++i) {
      DecodedModule::Export& item = module_.exports.emplace_back();
      item.name = read_name(in);
      item.kind = ExternKind{in.byte()};
      item.index = in.u32();
      if (item.kind > ExternKind::tag) in.malformed("an unknown kind of export");
      if (item.kind == ExternKind::function && item.index >= module_.functions.size()) {
        in.malformed("an export of an undefined function");
      }
    }
  }

  void read_elements(Reader& in) {
    const std::uint32_t count = in.count("element segments", limits_.element_segments, 2);
    for (std::uint32_t i = 0; i < count; ++i) read_element_segment(in);
  }

  /// Reads one segment. Flag bit 0 means passive or declarative, bit 1 an explicit table index or
  /// declarative, and bit 2 that the elements are expressions.
  void read_element_segment(Reader& in) {
    const std::uint32_t flags = in.u32();
    if (flags > 7) in.malformed("an unknown kind of element segment");
    const bool active = (flags & 1U) == 0;
    DecodedModule::ElementSegment& segment = module_.elements.emplace_back();
    segment.is_passive = (flags & 3U) == 1;
    segment.has_expressions = (flags & 4U) != 0;
    if (active && (flags & 2U) != 0) segment.table = in.u32();
    if (active) segment.offset = read_constant_expression(in);
    if ((flags & 3U) != 0) {
      if (segment.has_expressions) {
        read_reference_type(in);
      } else if (in.byte() != 0) {
        in.malformed("an unknown kind of element");
      }
    }
    segment.count = in.count("segment elements", limits_.segment_elements - elements_);
    elements_ += segment.count;
    const std::size_t begin = in.offset();
    for (std::uint32_t i = 0; i < segment.count; ++i) {
      if (segment.has_expressions) {
        read_constant_expression(in);
      } else {
        in.u32();
      }
    }
    segment.elements = in.since(begin);
  }

  void read_code(Reader& in) {
    const std::uint32_t count = in.count("functions", limits_.functions);
    if (count != module_.functions.size() - module_.imported_functions) {
      in.malformed("different numbers of functions and bodies");
    }
    module_.bodies.reserve(count);
    for (std::size_t index = module_.imported_functions; index < module_.functions.size();
         ++index) {
      const std::uint32_t size = in.u32();
      if (size > limits_.function_bytes) {
        refuse(fmt::format("function {} is {} bytes long; at most {} are allowed", index, size,
                           limits_.function_bytes));
      }
      module_.bodies.push_back(in.part(size));
      check_body(index);
    }
  }

  void check_body(std::size_t index) {
    try {
      check_function_body(module_, index, limits_);
    } catch (Refusal& refusal) {
      refusal.error.message = fmt::format("function {}: {}", index, refusal.error.message);
      throw;
    }
  }

  void read_data(Reader& in) {
    const std::uint32_t count = in.count("data segments", limits_.data_segments, 2);
    module_.data.reserve(count);
    for (std::uint32_t i = 0; i < count; ++i) {
      const std::uint32_t flags = in.u32();
      if (flags > 2) in.malformed("an unknown kind of data segment");
      if (flags == 2 && in.u32() != 0) refuse("multiple memories are not supported");
      DecodedModule::DataSegment& segment = module_.data.emplace_back();
      if (flags != 1) segment.offset = read_constant_expression(in);
      segment.bytes = in.take(in.u32());
    }
  }

  static SizeLimits read_table_type(Reader& in) {
    read_reference_type(in);
    const std::uint8_t flags = in.byte();
    if ((flags & 4U) != 0) refuse("memory64 is not supported; a table has 64-bit indices");
    if ((flags & 2U) != 0) refuse("shared tables are not supported");
    return read_limits(in, flags);
  }

  SizeLimits read_memory_type(Reader& in) const {
    const std::uint8_t flags = in.byte();
    if ((flags & 2U) != 0) refuse("shared memory is not supported");
    if ((flags & 4U) != 0) refuse("memory64 is not supported; the memory has 64-bit addresses");
    if ((flags & 8U) != 0) refuse("custom page sizes are not supported");
    const SizeLimits size = read_limits(in, flags);
    const std::uint64_t pages = size.min;
    if (pages > 65'536) in.malformed("a memory of more than 4 GiB");
    if (pages * kPageBytes > limits_.memory_bytes) {
      refuse(fmt::format("the initial memory is {} bytes; at most {} are allowed",
                         pages * kPageBytes, limits_.memory_bytes));
    }
    return size;
  }

  static SizeLimits read_limits(Reader& in, std::uint8_t flags) {
    if ((flags & ~1U) != 0) in.malformed("unknown limit flags");
    SizeLimits size{.min = in.u32()};
    if ((flags & 1U) != 0) size.max = in.u32();
    return size;
  }

  /// Also returns whether the global is mutable.
  static std::pair<ValueType, bool> read_global_type(Reader& in) {
    const ValueType type = read_value_type(in);
    const std::uint8_t flags = in.byte();
    if ((flags & 2U) != 0) refuse("shared globals are not supported");
    if (flags > 1) in.malformed("unknown flags on a global");
    return {type, flags == 1};
  }

  std::string_view read_name(Reader& in) const {
    const std::uint32_t size = in.count("bytes in a name", limits_.name_bytes);
    const std::string_view name = in.take(size);
    if (!is_utf8(name)) in.malformed("a name that is not UTF-8");
    return name;
  }

  std::uint32_t read_type_index(Reader& in) const {
    const std::uint32_t index = in.u32();
    if (index >= module_.types.size()) in.malformed("an undefined type");
    return index;
  }

  Reader reader_;
  ShapeLimits limits_;
  DecodedModule module_;
  std::size_t elements_ = 0;  // summed over all element segments
  std::uint8_t last_rank_ = 0;
};

}  // namespace

ShapeLimits any_shape() {
  constexpr std::size_t kAny = SIZE_MAX;
  return {.module_bytes = kAny,
          .types = kAny,
          .params = kAny,
          .results = kAny,
          .functions = kAny,
          .function_bytes = kAny,
          .locals = kAny,
          .br_table_targets = kAny,
          .call_values = kAny,
          .call_handlers = kAny,
          .nesting = kAny,
          .nesting_locals = kAny,
          .loop_locals = kAny,
          .imports = kAny,
          .exports = kAny,
          .globals = kAny,
          .tables = kAny,
          .table_elements = kAny,
          .data_segments = kAny,
          .element_segments = kAny,
          .segment_elements = kAny,
          .name_bytes = kAny,
          .memory_bytes = kAny,
          .pause_values = kAny,
          .pause_operands = kAny};
}

Result<DecodedModule> decode(std::string_view binary, const ShapeLimits& limits) {
  if (binary.size() > limits.module_bytes) {
    return fail(Code::too_large, fmt::format("the module is {} bytes long; at most {} are allowed",
                                             binary.size(), limits.module_bytes));
  }
  if (std::string foreign = describe_foreign(binary); !foreign.empty()) {
    return fail(Code::malformed, std::move(foreign));
  }
  try {
    return SectionDecoder(binary, limits).run();
  } catch (Refusal& refusal) {
    return std::unexpected(std::move(refusal.error));
  }
}

bool is_binary(std::string_view bytes) { return bytes.starts_with(kMagic); }

std::optional<std::uint32_t> DecodedModule::find_function(std::string_view name) const {
  for (const Export& item : exports) {
    if (item.kind == ExternKind::function && item.name == name) return item.index;
  }
  return std::nullopt;
}

std::vector<std::uint32_t> DecodedModule::ElementSegment::functions(
    std::span<const std::uint64_t> global_values) const {
  std::vector<std::uint32_t> references(count);
  Reader in(elements);
  for (std::uint32_t& reference : references) {
    reference =
        has_expressions
            ? static_cast<std::uint32_t>(
                  read_constant_expression(in).evaluate(global_values).value_or(kNullFunction))
            : in.u32();
  }
  return references;
}

}  // namespace vcp::wasm
