// SPDX-License-Identifier: Apache-2.0
#include "outline.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

namespace vcp::cli {

namespace {

constexpr std::size_t kKeptTensorBytes = 1024;  // Small tensors hold shapes and axes.
constexpr std::size_t kDamagedStartBytes = 1024;
constexpr int kMaxMessageDepth = 100;

/// The messages of onnx.proto that can contain a tensor.
enum class Onnx : std::uint8_t { model, function, graph, node, attribute, sparse_tensor, tensor };

struct OnnxField {
  Onnx parent;
  std::uint64_t number;
  Onnx type;
};

constexpr auto kOnnxFields = std::to_array<OnnxField>({
    {Onnx::model, 7, Onnx::graph},
    {Onnx::model, 25, Onnx::function},
    {Onnx::function, 7, Onnx::node},
    {Onnx::function, 11, Onnx::attribute},
    {Onnx::graph, 1, Onnx::node},
    {Onnx::graph, 5, Onnx::tensor},
    {Onnx::graph, 15, Onnx::sparse_tensor},
    {Onnx::node, 5, Onnx::attribute},
    {Onnx::attribute, 5, Onnx::tensor},
    {Onnx::attribute, 6, Onnx::graph},
    {Onnx::attribute, 10, Onnx::tensor},
    {Onnx::attribute, 11, Onnx::graph},
    {Onnx::attribute, 22, Onnx::sparse_tensor},
    {Onnx::attribute, 23, Onnx::sparse_tensor},
    {Onnx::sparse_tensor, 1, Onnx::tensor},
    {Onnx::sparse_tensor, 2, Onnx::tensor},
});

/// float_data, int32_data, int64_data, raw_data, double_data and uint64_data of a tensor.
constexpr auto kTensorDataFields = std::to_array<std::uint64_t>({4, 5, 7, 9, 10, 11});

std::optional<std::uint64_t> take_varint(std::string_view& bytes) {
  std::uint64_t value = 0;
  for (int shift = 0; shift < 64 && !bytes.empty(); shift += 7) {
    const auto byte = static_cast<std::uint8_t>(bytes.front());
    bytes.remove_prefix(1);
    value |= std::uint64_t{byte & 0x7FU} << shift;
    if (byte < 0x80) return value;
  }
  return std::nullopt;
}

void append_varint(std::string& out, std::uint64_t value) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

/// A field of a protocol buffer.
struct WireField {
  std::uint64_t key = 0;
  std::string_view whole = {};
  std::string_view content = {};  ///< only for a field with a length
};

std::optional<WireField> take_wire_field(std::string_view& bytes) {
  constexpr std::uint64_t kVarint = 0, kFixed64 = 1, kWithLength = 2, kFixed32 = 5;
  const std::string_view start = bytes;
  const std::optional<std::uint64_t> key = take_varint(bytes);
  if (!key) return std::nullopt;
  const std::uint64_t type = *key & 7;
  std::optional<std::uint64_t> size;
  if (type == kVarint && take_varint(bytes)) size = 0;
  if (type == kFixed64) size = 8;
  if (type == kFixed32) size = 4;
  if (type == kWithLength) size = take_varint(bytes);
  if (!size || *size > bytes.size()) return std::nullopt;
  const std::string_view content = bytes.substr(0, type == kWithLength ? *size : 0);
  bytes.remove_prefix(*size);
  return WireField{
      .key = *key, .whole = start.substr(0, start.size() - bytes.size()), .content = content};
}

/// Appends a message without its large tensors' data. Returns false if it is damaged, and stops
/// early once `out` exceeds `room`.
bool append_outline(std::string& out, std::string_view bytes, Onnx type, int depth,
                    std::size_t room) {
  if (depth > kMaxMessageDepth) return false;
  while (!bytes.empty() && out.size() <= room) {
    const std::optional<WireField> field = take_wire_field(bytes);
    if (!field) return false;
    const std::uint64_t number = field->key >> 3;
    const bool is_large = field->content.size() > kKeptTensorBytes;
    const auto nested = std::ranges::find_if(kOnnxFields, [&](const OnnxField& each) {
      return each.parent == type && each.number == number;
    });
    if (is_large && nested != kOnnxFields.end()) {
      std::string inner;
      if (!append_outline(inner, field->content, nested->type, depth + 1, room - out.size())) {
        return false;
      }
      append_varint(out, field->key);
      append_varint(out, inner.size());
      out += inner;
    } else if (!is_large || type != Onnx::tensor ||
               std::ranges::count(kTensorDataFields, number) == 0) {
      out += field->whole.substr(0, room + 1);
    }
  }
  return true;
}

std::string_view safetensors_header(std::string_view content) {
  constexpr std::size_t kLengthBytes = 8;
  if (content.size() < kLengthBytes) return content;
  std::uint64_t length = 0;
  for (std::size_t i = kLengthBytes; i-- > 0;) {
    length = length << 8 | static_cast<std::uint8_t>(content[i]);
  }
  const bool fits = length <= content.size() - kLengthBytes;
  return content.substr(0, fits ? kLengthBytes + length : kDamagedStartBytes);
}

}  // namespace

std::optional<std::string> outline_of(std::string_view path, std::string_view content,
                                      std::size_t max_bytes) {
  std::string outline;
  if (path.ends_with(".safetensors")) {
    outline = safetensors_header(content).substr(0, max_bytes + 1);
  } else if (!path.ends_with(".onnx")) {
    return std::nullopt;
  } else if (!append_outline(outline, content, Onnx::model, 0, max_bytes)) {
    outline = content.substr(0, kDamagedStartBytes);
  }
  if (outline.size() > max_bytes) return std::nullopt;
  return outline;
}

}  // namespace vcp::cli
