// SPDX-License-Identifier: Apache-2.0
#include "source_lines.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "vcp/wasm/reader.hpp"
#include "vcp/wasm/sections.hpp"

namespace vcp::wasm2r1cs {
namespace {

using wasm::Reader;

/// Limits that no provable program reaches. If a module exceeds one, no lines are reported.
constexpr std::size_t kMaxFiles = 100'000;
constexpr std::size_t kMaxRows = 4'000'000;

/// Reads a null-terminated string.
std::string_view text(Reader& in) {
  Reader rest = in;
  const std::string_view all = rest.take(rest.remaining());
  const std::string_view text = all.substr(0, all.find('\0'));
  in.take(text.size() + 1);
  return text;
}

std::string_view text_at_offset(std::string_view strings, std::uint64_t offset) {
  Reader in(strings.substr(std::min<std::uint64_t>(offset, strings.size())));
  return text(in);
}

struct Strings {
  std::string_view line;
  std::string_view all;
};

/// Reads an attribute of a file entry. Returns its text, or an empty string if it is not a string.
std::string_view read_form(Reader& in, std::uint64_t form, const Strings& strings) {
  switch (form) {
    case 0x08:  // string
      return text(in);
    case 0x0e:  // strp
      return text_at_offset(strings.all, in.fixed(4));
    case 0x1f:  // line_strp
      return text_at_offset(strings.line, in.fixed(4));
    case 0x0b:  // data1
      in.take(1);
      return {};
    case 0x05:  // data2
      in.take(2);
      return {};
    case 0x06:  // data4
      in.take(4);
      return {};
    case 0x07:  // data8
      in.take(8);
      return {};
    case 0x1e:  // data16
      in.take(16);
      return {};
    case 0x09:  // block
      in.take(in.u32());
      return {};
    case 0x0f:  // udata
      in.u64();
      return {};
    default:
      in.malformed("an unknown form");
  }
}

}  // namespace

/// The line program of one compilation unit.
class SourceLines::Unit {
 public:
  Unit(Reader in, const Strings& strings, SourceLines& lines) : in_(in), lines_(lines) {
    version_ = static_cast<unsigned>(in_.fixed(2));
    if (version_ >= 5) in_.take(2);  // address_size and segment_selector_size
    const auto header = static_cast<std::size_t>(in_.fixed(4));
    Reader program = in_;
    program.take(header);
    min_instruction_length_ = in_.byte();
    if (version_ >= 4) in_.byte();  // maximum_operations_per_instruction
    in_.byte();                     // default_is_stmt
    line_base_ = static_cast<std::int8_t>(in_.byte());
    line_range_ = in_.byte();
    opcode_base_ = in_.byte();
    if (line_range_ == 0 || opcode_base_ == 0) in_.malformed("an invalid line program");
    for (unsigned i = 1; i < opcode_base_; ++i) operands_.push_back(in_.byte());
    first_file_ = lines.files_.size();
    if (version_ >= 5) {
      (void)read_entries(strings);  // directories
      const auto names = read_entries(strings);
      lines.files_.insert(lines.files_.end(), names.begin(), names.end());
    } else {
      read_old_files();
    }
    in_ = program;
  }

  void run() {
    while (!in_.at_end()) step();
  }

 private:
  std::vector<std::string_view> read_entries(const Strings& strings) {
    constexpr std::uint64_t kPath = 1;
    std::vector<std::pair<std::uint64_t, std::uint64_t>> format(in_.byte());
    for (auto& [kind, form] : format) {
      kind = in_.u64();
      form = in_.u64();
    }
    std::vector<std::string_view> names(
        in_.count("files", kMaxFiles - std::min(kMaxFiles, lines_.files_.size())));
    for (std::string_view& name : names) {
      for (const auto& [kind, form] : format) {
        const std::string_view value = read_form(in_, form, strings);
        if (kind == kPath) name = value;
      }
    }
    return names;
  }

  void read_old_files() {
    while (!text(in_).empty()) {
    }
    lines_.files_.emplace_back();  // files are numbered from 1
    for (std::string_view name = text(in_); !name.empty(); name = text(in_)) {
      if (lines_.files_.size() >= kMaxFiles) in_.malformed("too many files");
      lines_.files_.push_back(name);
      for (int i = 0; i < 3; ++i) in_.u64();  // directory, time and size
    }
  }

  void step() {
    const std::uint8_t opcode = in_.byte();
    if (opcode >= opcode_base_) {
      const unsigned special = opcode - opcode_base_;
      row_.address += std::uint64_t{special / line_range_} * min_instruction_length_;
      row_.line += static_cast<std::uint64_t>(std::int64_t{line_base_} + special % line_range_);
      return add_row();
    }
    switch (opcode) {
      case 0:
        return extended();
      case 1:  // copy
        return add_row();
      case 2:  // advance_pc
        row_.address += in_.u64() * min_instruction_length_;
        return;
      case 3:  // advance_line
        row_.line += static_cast<std::uint64_t>(std::int64_t{in_.s32()});
        return;
      case 4:  // set_file
        file_ = in_.u64();
        return;
      case 8:  // const_add_pc
        row_.address +=
            std::uint64_t{(255U - opcode_base_) / line_range_} * min_instruction_length_;
        return;
      case 9:  // fixed_advance_pc
        row_.address += in_.fixed(2);
        return;
      default:
        for (unsigned i = 0; i < operands_[opcode - 1U]; ++i) in_.u64();
    }
  }

  void extended() {
    Reader operation = in_.part(in_.u32());
    switch (operation.byte()) {
      case 1:  // end_sequence
        row_.line = 0;
        add_row();
        row_ = {.line = 1};
        file_ = 1;
        return;
      case 2:  // set_address
        row_.address = operation.fixed(4);
        return;
      default:
        return;
    }
  }

  void add_row() {
    if (lines_.rows_.size() >= kMaxRows) in_.malformed("too many lines");
    const std::uint64_t file = first_file_ + file_;
    row_.file = file < lines_.files_.size() ? static_cast<std::uint32_t>(file) : 0;
    lines_.rows_.push_back(row_);
    lines_.rows_.back().number = lines_.rows_.size();
  }

  Reader in_;
  SourceLines& lines_;
  unsigned version_;
  unsigned min_instruction_length_;
  int line_base_;
  unsigned line_range_;
  unsigned opcode_base_;
  std::vector<std::uint8_t> operands_;
  std::size_t first_file_;
  std::uint64_t file_ = 1;
  Row row_ = {.line = 1};
};

SourceLines::SourceLines(std::string_view binary) {
  constexpr std::uint64_t kUnitSizeLimit = 0xfffffff0;
  if (const auto code = wasm::find_section(binary, wasm::Section::code)) code_ = code->offset();
  const Strings strings{.line = wasm::find_custom_section(binary, ".debug_line_str"),
                        .all = wasm::find_custom_section(binary, ".debug_str")};
  try {
    Reader in(wasm::find_custom_section(binary, ".debug_line"));
    while (!in.at_end()) {
      const std::uint64_t size = in.fixed(4);
      if (size >= kUnitSizeLimit) break;
      Unit(in.part(size), strings, *this).run();
    }
  } catch (const wasm::Refusal&) {  // source lines are optional, so ignore damaged tables
    rows_.clear();
  }
  std::ranges::sort(rows_, {}, [](const Row& row) { return std::pair(row.address, row.number); });
}

std::string SourceLines::at(std::uint64_t offset) const {
  if (offset < code_) return {};
  const auto next = std::ranges::upper_bound(rows_, offset - code_, {}, &Row::address);
  if (next == rows_.begin() || std::prev(next)->line == 0) return {};
  const std::string_view path = files_[std::prev(next)->file];
  constexpr std::size_t kMaxNameBytes = 200;
  return fmt::format("{}:{}", path.substr(path.rfind('/') + 1).substr(0, kMaxNameBytes),
                     std::prev(next)->line);
}

}  // namespace vcp::wasm2r1cs
