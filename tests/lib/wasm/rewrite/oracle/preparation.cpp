// SPDX-License-Identifier: Apache-2.0
#include "preparation.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "vcp/wasm/decoder.hpp"
#include "vcp/wasm/sections.hpp"

namespace vcp::wasm {
namespace {

/// A `memory.copy` of the first 4,096 bytes onto themselves.
constexpr std::string_view kThrowCharge{"\x41\0\x41\0\x41\x80\x20\xfc\x0a\0\0", 11};

std::string replace_section(std::string_view binary, Section wanted, std::string_view content) {
  std::string whole(binary.substr(0, kHeaderBytes));
  for_each_section(binary, [&](Section id, Reader, std::string_view encoding) {
    id == wanted ? append_section(whole, id, content) : void(whole.append(encoding));
  });
  return whole;
}

/// Returns the offsets of the instructions in a function that are preceded by kThrowCharge.
std::vector<std::size_t> charged_offsets(const DecodedModule& module, std::size_t function) {
  std::vector<std::size_t> offsets;
  if (!find_section(module.binary, Section::tags)) return offsets;
  const DecodedFunction decoded = decode_function(module, static_cast<std::uint32_t>(function));
  for (const Instruction& instruction : decoded.code) {
    const bool throws = instruction.opcode == 0x08 || instruction.opcode == 0x0a;
    if (throws) offsets.push_back(instruction.offset);
  }
  return offsets;
}

std::string with_charged_throws(const DecodedModule& module) {
  std::string code;
  append_unsigned(code, module.bodies.size());
  std::size_t function = module.imported_functions;
  for (Reader in : module.bodies) {
    std::string body;
    for (const std::size_t offset : charged_offsets(module, function++)) {
      body.append(in.take(offset - in.offset())).append(kThrowCharge);
    }
    body.append(in.take(in.remaining()));
    append_unsigned(code, body.size());
    code.append(body);
  }
  return replace_section(module.binary, Section::code, code);
}

/// A range of addresses, from `first` up to but not including `second`.
using AddressRange = std::pair<std::size_t, std::size_t>;

/// Writes the active segments to `memory`, and returns their addresses in ascending order. Returns
/// nullopt if an address is computed or out of bounds.
std::optional<std::vector<AddressRange>> write_segments(const DecodedModule& module,
                                                        std::string& memory) {
  std::vector<AddressRange> ranges;
  for (const auto& [offset, bytes] : module.data) {
    if (!offset) continue;
    const auto literal = offset->literal();
    if (!literal) return std::nullopt;
    const std::size_t begin = static_cast<std::uint32_t>(*literal);
    const std::size_t end = begin + bytes.size();
    if (end > module.memory_min_bytes()) return std::nullopt;
    memory.resize(std::max(memory.size(), end));
    bytes.copy(memory.data() + begin, bytes.size());
    ranges.emplace_back(begin, end);
  }
  std::ranges::sort(ranges);
  return ranges;
}

std::vector<AddressRange> bridge_gaps(const std::vector<AddressRange>& ranges, std::size_t gap) {
  std::vector<AddressRange> merged;
  for (const auto& [begin, end] : ranges) {
    if (merged.empty() || begin > merged.back().second + gap) merged.emplace_back(begin, end);
    merged.back().second = std::max(merged.back().second, end);
  }
  return merged;
}

/// Merges neighbouring segments, with at most 32 MiB of padding in all. Each merged segment takes
/// the place of an active one, and the other active ones become empty and passive.
std::string with_merged_segments(const DecodedModule& module) {
  std::string memory;
  const auto ranges = write_segments(module, memory);
  if (module.data.size() <= 100 || !module.memory || !ranges) return std::string(module.binary);
  std::vector merged = bridge_gaps(*ranges, (std::size_t{32} << 20) / module.data.size());
  std::string data;
  append_unsigned(data, module.data.size());
  for (const DecodedModule::DataSegment& segment : module.data) {
    std::string_view bytes = segment.offset ? "" : segment.bytes;
    if (segment.offset && !merged.empty()) {
      const auto [begin, end] = merged.back();
      merged.pop_back();
      bytes = std::string_view(memory).substr(begin, end - begin);
      data.append({'\x00', '\x41'});
      append_signed(data, static_cast<std::int32_t>(begin));
      data.push_back('\x0b');
    } else {
      data.push_back('\x01');
    }
    append_unsigned(data, bytes.size());
    data.append(bytes);
  }
  return replace_section(module.binary, Section::data, data);
}

}  // namespace

std::string prepare_for_oracle(std::string_view binary) {
  const std::string merged = with_merged_segments(decode(binary).value());
  return find_section(merged, Section::tags) ? with_charged_throws(decode(merged).value()) : merged;
}

std::size_t original_offset(std::string_view original, std::string_view prepared,
                            std::uint32_t function, std::size_t offset) {
  if (!find_section(original, Section::tags)) return offset;
  const DecodedModule module = decode(original).value();
  const std::size_t body = function - module.imported_functions;
  offset += module.bodies[body].offset();
  offset -= decode(prepared).value().bodies[body].offset();
  for (const std::size_t charged : charged_offsets(module, function)) {
    if (charged < offset) offset -= kThrowCharge.size();
  }
  return offset;
}

}  // namespace vcp::wasm
