// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"

/// The safetensors file format: a 64-bit little-endian length, that many bytes of JSON, the data.
/// https://github.com/huggingface/safetensors#format
namespace vcp::fl {

/// The maximum header size that we accept. The format itself allows 100,000,000 bytes.
inline constexpr std::uint64_t kMaxHeaderBytes = 1 << 20;

/// The size of the header length field at the start of every file.
inline constexpr std::size_t kLengthBytes = 8;

/// The element types, in the order in which the format lists them.
enum class Dtype : std::uint8_t {
  boolean,
  f4,
  f6_e2m3,
  f6_e3m2,
  u8,
  i8,
  f8_e5m2,
  f8_e4m3,
  f8_e8m0,
  i16,
  u16,
  f16,
  bf16,
  i32,
  u32,
  f32,
  c64,
  f64,
  i64,
  u64,
};

/// Returns true if tensors of this type are averaged, which is the case for trainable
/// floating-point types. All other tensors (counters, masks, indices, packed weights) are copied
/// unchanged from the job's initial model, regardless of what clients send.
[[nodiscard]] bool is_averaged(Dtype dtype);

/// Returns the size of one number in bytes; a complex element consists of two numbers. Returns 1
/// for types that are not averaged, because they are copied as raw bytes.
[[nodiscard]] std::size_t size_of(Dtype dtype);

[[nodiscard]] std::string_view to_string(Dtype dtype);  ///< for example, "BF16"

/// How a round treats a tensor of an averaged type. See assign_roles().
enum class Role : std::uint8_t {
  trained,    ///< combined by the rule, and stepped by its optimizer
  statistic,  ///< combined by the rule, but not stepped
  variance,   ///< a statistic that must not become negative
  frozen,     ///< copied from the previous model
};

/// A tensor, stored row-major and little-endian in bytes [begin, end) of the file's data section.
struct Tensor {
  std::string name;
  Dtype dtype = Dtype::f32;
  std::vector<std::uint64_t> shape = {};  ///< empty for a scalar
  std::uint64_t begin = 0;
  std::uint64_t end = 0;
  Role role = Role::trained;  ///< not part of the file

  /// Returns whether the clients' values enter the next model.
  [[nodiscard]] bool is_combined() const { return is_averaged(dtype) && role != Role::frozen; }

  /// Returns the size of the tensor in units of size_of(dtype).
  [[nodiscard]] std::uint64_t elements() const { return (end - begin) / size_of(dtype); }

  friend bool operator==(const Tensor&, const Tensor&) = default;
};

/// The parsed contents of a header.
struct Layout {
  std::vector<Tensor> tensors;                  ///< sorted by data offset
  std::map<std::string, std::string> metadata;  ///< the `__metadata__` member
  std::uint64_t header_bytes = 0;               ///< size of the JSON, including padding

  [[nodiscard]] std::uint64_t data_begin() const { return kLengthBytes + header_bytes; }
  [[nodiscard]] std::uint64_t data_bytes() const;
  [[nodiscard]] std::uint64_t file_bytes() const { return data_begin() + data_bytes(); }
  [[nodiscard]] std::uint64_t parameters() const;  ///< total elements of all combined tensors
};

/// Reads the header length from the first eight bytes. Fails with `too_large` if it exceeds
/// kMaxHeaderBytes, or with `invalid` if the bytes show that the file has another format.
[[nodiscard]] Result<std::uint64_t> parse_header_length(std::string_view bytes);

/// Parses the JSON of a header. Rejects gaps and overlaps in the data, sizes that do not match the
/// shape and type, unknown types, duplicate keys and unknown members. An error about a tensor
/// includes its name.
[[nodiscard]] Result<Layout> parse_header(std::string_view json);

/// Sorts the tensors like the reference implementation (wider types first, then by name) and
/// assigns their offsets. The sizes computed from their shapes must fit in 64 bits.
[[nodiscard]] Layout make_layout(std::vector<Tensor> tensors,
                                 std::map<std::string, std::string> metadata);

/// Returns the bytes that precede the data: the length, then the JSON padded with spaces to a
/// multiple of 8 bytes.
[[nodiscard]] std::string write_header(const Layout& layout);

/// Checks that both layouts have the same tensor names, shapes and types, in any order. `given` may
/// omit tensors that are not combined. Fails with `invalid` and names the mismatched tensor.
[[nodiscard]] Result<> check_same_tensors(const Layout& expected, const Layout& given);

}  // namespace vcp::fl
