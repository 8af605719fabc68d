// SPDX-License-Identifier: Apache-2.0
#include "data_segments.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "vcp/wasm/sections.hpp"

namespace vcp::wasm {
namespace {

/// Up to this many segments are cheap enough that merging them is not worthwhile.
constexpr std::size_t kFewSegments = 100;

/// Limit on the total zero padding that merging may add to a module.
constexpr std::size_t kMaxPaddingBytes = std::size_t{32} << 20;

struct Segment {
  std::string_view source;   ///< its encoding in the module
  std::string_view bytes;    ///< its data
  std::uint32_t offset = 0;  ///< its address in memory, if active
  bool active = false;
  std::size_t joined = 0;  ///< index of the image it was merged into, if active
};

/// A contiguous range of memory, as initialized by one or more segments.
struct Image {
  std::uint32_t begin = 0;
  std::string bytes;
  bool written = false;
};

/// Reads a passive segment, or an active one with a constant, in-bounds offset. Returns nullopt for
/// any other segment, since where it writes or whether it traps is known only at run time.
std::optional<Segment> read_segment(std::string_view section, Reader& in,
                                    std::uint64_t memory_bytes) {
  const std::size_t begin = section.size() - in.remaining();
  Segment segment;
  const std::uint32_t flags = in.u32();
  segment.active = flags != 1;
  if (flags == 2) in.u32();
  if (segment.active) {
    if (in.byte() != 0x41) return std::nullopt;  // i32.const
    segment.offset = static_cast<std::uint32_t>(in.s32());
    if (in.byte() != 0x0b) return std::nullopt;  // end
  }
  segment.bytes = in.take(in.u32());
  segment.source = section.substr(begin, section.size() - in.remaining() - begin);
  if (segment.active && segment.offset + segment.bytes.size() > memory_bytes) return std::nullopt;
  return segment;
}

/// Merges the active segments into images, bridging gaps of up to `max_gap` bytes.
std::vector<Image> join(std::vector<Segment>& segments, std::size_t max_gap) {
  std::vector<Segment*> by_place;
  for (Segment& segment : segments) {
    if (segment.active) by_place.push_back(&segment);
  }
  std::ranges::sort(by_place, {}, &Segment::offset);
  std::vector<Image> images;
  for (Segment* segment : by_place) {
    const std::size_t end = images.empty() ? 0 : images.back().begin + images.back().bytes.size();
    if (images.empty() || segment->offset > end + max_gap) {
      images.push_back({.begin = segment->offset, .bytes = {}});
    }
    Image& image = images.back();
    const std::size_t size = segment->offset - image.begin + segment->bytes.size();
    image.bytes.resize(std::max(image.bytes.size(), size));
    segment->joined = images.size() - 1;
  }
  for (const Segment& segment :
       segments) {  // in module order: later segments overwrite earlier ones
    if (!segment.active) continue;
    Image& image = images[segment.joined];
    segment.bytes.copy(image.bytes.data() + (segment.offset - image.begin), segment.bytes.size());
  }
  return images;
}

/// Encodes the new data section. If code can refer to segments by index (`keep_indices`), each
/// segment that was merged away becomes an empty passive one, which is how an active segment
/// behaves after instantiation.
std::string rewrite(const std::vector<Segment>& segments, std::vector<Image> images,
                    bool keep_indices) {
  std::string body;
  std::size_t count = 0;
  for (const Segment& segment : segments) {
    if (!segment.active) {
      body.append(segment.source);
    } else if (Image& image = images[segment.joined]; !image.written) {
      image.written = true;
      body.append(std::string_view("\0\x41", 2));
      append_signed(body, static_cast<std::int32_t>(image.begin));
      body.push_back('\x0b');
      append_unsigned(body, image.bytes.size());
      body.append(image.bytes);
    } else if (keep_indices) {
      body.append(std::string_view("\1\0", 2));
    } else {
      continue;
    }
    ++count;
  }
  std::string content;
  append_unsigned(content, count);
  return content.append(body);
}

std::optional<std::string> join_section(std::string_view section, std::uint64_t memory_bytes,
                                        bool keep_indices) {
  Reader in(section);
  const std::uint32_t count = in.u32();
  if (count <= kFewSegments) return std::nullopt;
  std::vector<Segment> segments;
  segments.reserve(count);
  for (std::uint32_t i = 0; i < count; ++i) {
    auto segment = read_segment(section, in, memory_bytes);
    if (!segment) return std::nullopt;
    segments.push_back(*segment);
  }
  return rewrite(segments, join(segments, kMaxPaddingBytes / count), keep_indices);
}

}  // namespace

std::optional<std::string> join_data_segments(std::string_view binary) {
  auto data = find_section(binary, Section::data);
  auto memories = find_section(binary, Section::memories);
  if (!data || !memories || memories->u32() == 0) return std::nullopt;
  memories->byte();  // the flag for a maximum size
  const std::uint64_t memory_bytes = memories->u32() * kPageBytes;
  const bool keep_indices = find_section(binary, Section::data_count).has_value();
  const auto joined = join_section(data->take(data->remaining()), memory_bytes, keep_indices);
  if (!joined) return std::nullopt;
  return replace_section(binary, Section::data, *joined);
}

}  // namespace vcp::wasm
