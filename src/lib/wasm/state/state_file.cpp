// SPDX-License-Identifier: Apache-2.0
#include "state_file.hpp"

#include <fmt/format.h>

#include <utility>

#include "fields.hpp"
#include "rewrite/counters.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/text/state_flaws.hpp"
#include "vcp/base/try.hpp"

namespace vcp::wasm {
namespace {

constexpr std::string_view kStateMagic = "vcpstate";
constexpr std::size_t kStateHeadBytes = kStateMagic.size() + 8;  // with the size of the index

/// More than a program can have files.
constexpr std::uint64_t kMaxStateParts = std::uint64_t{1} << 17;

StatePart parse_state_part(FieldReader& in) {
  StatePart part{.size = in.number(kMaxStateNumber)};
  const std::uint64_t count = in.number(in.remaining() / sizeof(Digest));
  part.leaves.reserve(static_cast<std::size_t>(count));
  for (std::uint64_t i = 0; i < count && in.is_sound(); ++i) {
    const Leaf leaf{.number = in.number(part.size / kLeafBytes),
                    .size = static_cast<std::uint32_t>(in.number(kLeafBytes)),
                    .hash = in.digest()};
    in.require(leaf.size > 0 && leaf.offset() + leaf.size <= part.size);
    in.require(part.leaves.empty() || part.leaves.back().number < leaf.number);
    part.leaves.push_back(leaf);
  }
  return part;
}

Result<StateIndex> parse_state_index(std::string_view bytes) {
  FieldReader in(bytes.substr(kStateHeadBytes));
  const std::uint64_t version = in.number();
  const std::uint64_t rules = in.number();
  if (version != kStateVersion || std::cmp_not_equal(rules, kRulesVersion)) {
    return refuse_state(StateFlaw::other_format,
                        fmt::format("{} and rules {}, but this version needs {} and {}", version,
                                    rules, kStateVersion, kRulesVersion));
  }
  StateIndex index{.module = in.digest(), .inputs = in.digest(), .gas = in.number(kMaxStateNumber)};
  const std::uint64_t count = in.number(kMaxStateParts);
  while (index.parts.size() < count && in.is_sound()) index.parts.push_back(parse_state_part(in));
  if (!in.require(count >= fixed_parts) || encode_index(index) != bytes) {
    return refuse_state(StateFlaw::malformed_index);
  }
  return index;
}

Result<std::string> read_state_index(const ByteSource& source) {
  std::string bytes(kStateHeadBytes, '\0');
  VCP_TRY(read_exactly(source, 0, bytes));
  const std::uint64_t size = read_u64(std::string_view(bytes).substr(kStateMagic.size()));
  if (!bytes.starts_with(kStateMagic) || size < kStateHeadBytes || size > kMaxStateIndexBytes) {
    return refuse_state(StateFlaw::not_a_state);
  }
  if (size > source.size) return refuse_state(StateFlaw::cut_short);
  bytes.resize(static_cast<std::size_t>(size));
  VCP_TRY(read_exactly(source, kStateHeadBytes, std::span(bytes).subspan(kStateHeadBytes)));
  return bytes;
}

}  // namespace

std::string encode_index(const StateIndex& index) {
  FieldWriter out;
  out.number(kStateVersion);
  out.number(kRulesVersion);
  out.digest(index.module);
  out.digest(index.inputs);
  out.number(index.gas);
  out.number(index.parts.size());
  for (const StatePart& part : index.parts) {
    out.number(part.size);
    out.number(part.leaves.size());
    for (const Leaf& leaf : part.leaves) {
      out.number(leaf.number);
      out.number(leaf.size);
      out.digest(leaf.hash);
    }
  }
  std::string head(kStateMagic);
  append_u64(head, kStateHeadBytes + out.bytes.size());
  return head + out.bytes;
}

Result<> read_exactly(const ByteSource& source, std::uint64_t offset, std::span<char> out) {
  while (!out.empty()) {
    if (offset >= source.size) return refuse_state(StateFlaw::cut_short);
    VCP_TRY_ASSIGN(const std::size_t count, source.read(offset, out));
    if (count == 0) return refuse_state(StateFlaw::cut_short);
    offset += count;
    out = out.subspan(count);
  }
  return {};
}

Result<StateFile> StateFile::open(const ByteSource& source, const std::optional<Digest>& expected) {
  VCP_TRY_ASSIGN(const std::string bytes, read_state_index(source));
  StateFile file(source);
  file.hash_ = sha256(bytes);
  if (expected && file.hash_ != *expected) {
    return refuse_state(StateFlaw::other_hash);
  }
  VCP_TRY_ASSIGN(file.index_, parse_state_index(bytes));
  std::uint64_t end = bytes.size();
  for (const StatePart& part : file.index_.parts) {
    file.starts_.push_back(end);
    for (const Leaf& leaf : part.leaves) end += leaf.size;
  }
  if (end != source.size) {
    return refuse_state(StateFlaw::other_size,
                        fmt::format("{} bytes, but its index describes {}", source.size, end));
  }
  return file;
}

std::vector<std::uint64_t> StateFile::leaf_positions(std::size_t part) const {
  std::vector<std::uint64_t> positions;
  std::uint64_t next = starts_[part];
  for (const Leaf& leaf : index_.parts[part].leaves) {
    positions.push_back(std::exchange(next, next + leaf.size));
  }
  return positions;
}

Result<std::string_view> StateFile::read_leaf(const Leaf& leaf, std::uint64_t position) {
  VCP_TRY(read_exactly(*source_, position, std::span(buffer_).first(leaf.size)));
  const std::string_view bytes(buffer_.data(), leaf.size);
  if (bytes.back() == '\0' || sha256(bytes) != leaf.hash) {
    return refuse_state(StateFlaw::damaged, std::to_string(position));
  }
  return bytes;
}

Result<> StateFile::read_leaves(std::size_t part, const LeafVisitor& visit) {
  std::uint64_t offset = starts_[part];
  for (const Leaf& leaf : index_.parts[part].leaves) {
    VCP_TRY_ASSIGN(const std::string_view bytes, read_leaf(leaf, offset));
    VCP_TRY(visit(leaf, bytes));
    offset += leaf.size;
  }
  return {};
}

Result<std::string> StateFile::read_part(std::size_t part, std::size_t most) {
  const std::uint64_t size = index_.parts[part].size;
  if (size > most) return refuse_state(StateFlaw::part_too_large);
  std::string whole(static_cast<std::size_t>(size), '\0');
  const auto copy = [&whole](const Leaf& leaf, std::string_view bytes) -> Result<> {
    bytes.copy(whole.data() + leaf.offset(), bytes.size());
    return {};
  };
  VCP_TRY(read_leaves(part, copy));
  return whole;
}

Result<Checkpoint> check_state(const ByteSource& file) {
  VCP_TRY_ASSIGN(StateFile state, StateFile::open(file, std::nullopt));
  const auto accept = [](const Leaf&, std::string_view) -> Result<> { return {}; };
  for (std::size_t part = 0; part < state.index().parts.size(); ++part) {
    VCP_TRY(state.read_leaves(part, accept));
  }
  return state.checkpoint();
}

ByteSource state_in_memory(std::string_view bytes) {
  return {.size = bytes.size(),
          .read = [bytes](std::uint64_t offset, std::span<char> out) -> Result<std::size_t> {
            if (offset >= bytes.size()) return 0;
            return bytes.copy(out.data(), out.size(), static_cast<std::size_t>(offset));
          }};
}

}  // namespace vcp::wasm
