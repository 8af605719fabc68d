// SPDX-License-Identifier: Apache-2.0
#include "data_segments.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "vcp/wasm/decoder.hpp"
#include "vcp/wasm/sections.hpp"

namespace vcp::wasm {
namespace {

/// Up to this many segments are cheap enough that merging them is not worthwhile.
constexpr std::size_t kFewSegments = 100;

/// Limit on the total zero padding that merging may add to a module.
constexpr std::size_t kMaxPaddingBytes = std::size_t{32} << 20;

struct Segment {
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

/// Returns the module's segments, or nullopt unless each is passive or has a constant, in-bounds
/// offset. Where any other segment writes, or whether it traps, is known only at run time.
std::optional<std::vector<Segment>> place_segments(const DecodedModule& module) {
  std::vector<Segment> segments;
  segments.reserve(module.data.size());
  for (const auto& [offset, bytes] : module.data) {
    const std::optional<std::int32_t> literal = offset ? offset->literal() : 0;
    if (!literal) return std::nullopt;
    const auto address = static_cast<std::uint32_t>(*literal);
    if (offset && address + bytes.size() > module.memory_min_bytes()) return std::nullopt;
    segments.push_back({.bytes = bytes, .offset = address, .active = offset.has_value()});
  }
  return segments;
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
      body.push_back('\1');
      append_unsigned(body, segment.bytes.size());
      body.append(segment.bytes);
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

}  // namespace

std::optional<std::string> join_data_segments(std::string_view binary) {
  auto data = find_section(binary, Section::data);
  if (!data || data->u32() <= kFewSegments) return std::nullopt;
  const auto module = decode(binary, {.module_bytes = binary.size()});
  auto segments = module && module->memory ? place_segments(*module) : std::nullopt;
  if (!segments) return std::nullopt;
  std::vector<Image> images = join(*segments, kMaxPaddingBytes / segments->size());
  const bool keep_indices = find_section(binary, Section::data_count).has_value();
  return replace_section(binary, Section::data,
                         rewrite(*segments, std::move(images), keep_indices));
}

}  // namespace vcp::wasm
