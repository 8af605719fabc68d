// SPDX-License-Identifier: Apache-2.0
#include "pausable_module.hpp"

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "helpers.hpp"
#include "rewrite/code_writer.hpp"

namespace vcp::wasm {
namespace {

std::string encoded_number(std::uint64_t number) {
  std::string bytes;
  append_unsigned(bytes, number);
  return bytes;
}

std::string with_size(std::string_view bytes) { return encoded_number(bytes.size()).append(bytes); }

std::string encoded_types(const std::vector<ValueType>& types) {
  std::string bytes;
  for (const ValueType type : types) bytes += static_cast<char>(encoding_of(type));
  return with_size(bytes);
}

/// Returns the limits of a memory or a table without a maximum.
std::string at_least(std::uint32_t size) { return '\0' + encoded_number(size); }

std::string table_type(ValueType element, std::uint32_t size) {
  return static_cast<char>(encoding_of(element)) + at_least(size);
}

std::string global_type(ValueType type, bool is_mutable) {
  return {static_cast<char>(encoding_of(type)), is_mutable ? '\1' : '\0'};
}

/// The sections of a module, to which entries can be added.
class ModuleParts {
 public:
  explicit ModuleParts(std::string_view binary) : header_(binary.substr(0, kHeaderBytes)) {
    for_each_section(binary, [this](Section id, Reader content, std::string_view encoding) {
      if (id == Section::custom) return void(trailer_.append(encoding));
      const std::uint32_t count = content.u32();
      parts_[id] = {count, std::string(content.take(content.remaining()))};
    });
  }

  [[nodiscard]] std::uint32_t count(Section id) const {
    return parts_.contains(id) ? parts_.at(id).count : 0;
  }

  void add(Section id, std::string_view entry) {
    ++parts_[id].count;
    parts_[id].entries += entry;
  }

  /// Removes a section, and returns its entries.
  std::string take(Section id) {
    auto node = parts_.extract(id);
    return node ? std::move(node.mapped().entries) : std::string();
  }

  void add_export(std::string_view name, ExternKind kind, std::uint32_t index) {
    add(Section::exports, with_size(name) + static_cast<char>(kind) + encoded_number(index));
  }

  void add_import(std::string_view name, ExternKind kind, const std::string& type) {
    add(Section::imports,
        with_size(kSecondCopyName) + with_size(name) + static_cast<char>(kind) + type);
  }

  void add_helper_types(const DecodedModule& module) {
    for (const auto& [params, results] : helper_types(module)) {
      add(Section::types, '\x60' + encoded_types(params) + encoded_types(results));
    }
  }

  /// Adds a segment that puts the first `count` functions into a table, from `offset` on.
  void add_elements(std::uint32_t table, std::uint32_t offset, std::uint32_t count) {
    std::string segment = '\2' + encoded_number(table) + static_cast<char>(op::i32_const);
    append_signed(segment, offset);
    segment += std::string{op::end, 0} + encoded_number(count);
    for (std::uint32_t function = 0; function < count; ++function)
      append_unsigned(segment, function);
    add(Section::elements, segment);
  }

  /// Returns the binary, without a start section. `hints` is the content of a custom section that
  /// goes ahead of the code, or empty.
  [[nodiscard]] std::string join(std::string_view hints, OffsetMap& offsets) const {
    using enum Section;
    std::string binary = header_;
    for (const Section id : {types, imports, functions, tables, memories, tags, globals, exports,
                             elements, data_count, code, data}) {
      const auto part = parts_.find(id);
      if (part == parts_.end()) continue;
      const auto& [count, entries] = part->second;
      if (id == code && !hints.empty()) append_section(binary, custom, hints);
      append_section(binary, id, encoded_number(count) + entries);
      if (id == code) offsets.prepend(binary.size() - entries.size());
    }
    return binary.append(trailer_);
  }

 private:
  struct Part {
    std::uint32_t count = 0;
    std::string entries = {};
  };

  std::string header_;
  std::map<Section, Part> parts_;
  std::string trailer_;
};

/// Keeps the exports that an engine's host needs, such as the stack pointer.
void remove_unused_exports(ModuleParts& parts) {
  const std::string entries = parts.take(Section::exports);
  for (Reader in(entries); !in.at_end();) {
    const std::string_view name = in.take(in.u32());
    const ExternKind kind{in.byte()};
    const std::uint32_t index = in.u32();
    if (kind == ExternKind::function || name.starts_with(kPauseExportPrefix)) continue;
    parts.add_export(name, kind, index);
  }
}

void add_pause_globals(ModuleParts& parts, const PauseLayout& layout) {
  const auto add = [&parts](ValueType type) {
    const char constant = type == ValueType::i64 ? op::i64_const : op::i32_const;
    parts.add(Section::globals, global_type(type, true) + std::string{constant, 0, op::end});
  };
  for (std::size_t i = 0; i < layout.plan.segment_drops.size(); ++i) add(ValueType::i32);
  for (std::uint32_t slot = 0; slot < layout.slot_count(); ++slot) {
    add(type_of_slot(slot));
    parts.add_export(slot_export(slot), ExternKind::global, layout.global_of(slot));
  }
}

void import_globals(ModuleParts& parts, const PauseLayout& layout) {
  std::uint32_t index = 0;
  const auto add = [&](ValueType type, bool is_mutable) {
    parts.add_import(pause_export(ExternKind::global, index++), ExternKind::global,
                     global_type(type, is_mutable));
  };
  const DecodedModule& module = layout.plan.module;
  for (std::size_t i = 0; i < module.globals.size(); ++i)
    add(module.globals[i].type, module.is_mutable[i]);
  for (const ValueType type : layout.engine_globals) add(type, true);
  for (std::size_t i = 0; i < layout.plan.segment_drops.size(); ++i) add(ValueType::i32, true);
  for (std::uint32_t slot = 0; slot < layout.slot_count(); ++slot) {
    parts.add_import(slot_export(slot), ExternKind::global, global_type(type_of_slot(slot), true));
  }
}

}  // namespace

std::string complete_pausable_module(std::string_view written, std::string_view hints,
                                     PauseLayout& layout, OffsetMap& offsets) {
  const PausePlan& plan = layout.plan;
  ModuleParts parts(written);
  parts.add_helper_types(plan.module);
  for (const auto& [type, body] : write_helpers(layout)) {
    parts.add(Section::functions, encoded_number(type));
    parts.add(Section::code, with_size(body));
  }
  parts.add(Section::tables, table_type(ValueType::funcref, plan.reference_link(layout.words)));
  parts.add_elements(plan.links_table(), 0, plan.hook_link());

  remove_unused_exports(parts);
  const auto export_all = [&parts](ExternKind kind, Section id) {
    for (std::uint32_t i = 0; i < parts.count(id); ++i)
      parts.add_export(pause_export(kind, i), kind, i);
  };
  export_all(ExternKind::table, Section::tables);
  export_all(ExternKind::memory, Section::memories);
  export_all(ExternKind::tag, Section::tags);
  for (std::uint32_t i = 0; i < layout.global_of(0); ++i) {
    parts.add_export(pause_export(ExternKind::global, i), ExternKind::global, i);
  }
  parts.add_export(kHelperExport, ExternKind::function, plan.link_of(Helper::call_helper));
  add_pause_globals(parts, layout);
  if (plan.module.throws)
    parts.add(Section::tables, table_type(ValueType::exnref, kFirstParkedPlace));
  return parts.join(hints, offsets);
}

std::string complete_second_copy(std::string_view written, const PauseLayout& layout,
                                 OffsetMap& offsets) {
  const PausePlan& plan = layout.plan;
  const std::uint32_t function = layout.second_copy.value();
  ModuleParts parts(written);
  parts.add_helper_types(plan.module);
  const auto add_import = [&parts](ExternKind kind, std::uint32_t index, const std::string& type) {
    parts.add_import(pause_export(kind, index), kind, type);
  };
  for (std::uint32_t table = 0; table <= plan.links_table(); ++table) {
    add_import(ExternKind::table, table, table_type(ValueType::funcref, 0));
  }
  if (plan.module.memory) add_import(ExternKind::memory, 0, at_least(0));
  if (!layout.engine_memory.empty()) {
    add_import(ExternKind::memory, plan.module.memory ? 1 : 0, layout.engine_memory);
  }
  if (std::optional<Reader> tags = find_section(plan.module.binary, Section::tags)) {
    for (std::uint32_t tag = 0, count = tags->u32(); tag < count; ++tag) {
      tags->byte();  // the kind
      add_import(ExternKind::tag, tag, '\0' + encoded_number(tags->u32()));
    }
  }
  import_globals(parts, layout);
  parts.add(Section::functions, encoded_number(plan.module.functions[function]));
  parts.add_elements(plan.links_table(), plan.second_copy_link(function), 1);
  std::string binary = parts.join({}, offsets);
  append_section(binary, Section::custom,
                 with_size("name") + '\0' + with_size(with_size(kSecondCopyName)));
  return binary;
}

}  // namespace vcp::wasm
