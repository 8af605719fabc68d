// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "files/leaf.hpp"
#include "vcp/wasm/checkpoints.hpp"

/// The form of a state file, which can be checked without knowing what its parts mean.
namespace vcp::wasm {

/// The version of a state's format. It also fixes where a program can pause and which of its values
/// are saved, so increment it with any change that could give a checkpoint another hash.
inline constexpr std::uint64_t kStateVersion = 1;

/// Room for the leaves of about 55 GiB.
inline constexpr std::size_t kMaxStateIndexBytes = std::size_t{32} << 20;

/// The limit on sizes and counts. Sums of a few such numbers cannot overflow.
inline constexpr std::uint64_t kMaxStateNumber = std::uint64_t{1} << 62;

/// The parts that every state begins with. One for each writable file follows.
enum FixedPart : std::uint8_t { machine_part, host_part, memory_part, output_part, fixed_parts };

/// A sequence of bytes in a state, such as the memory or a file.
struct StatePart {
  std::uint64_t size = 0;
  std::vector<Leaf> leaves = {};  ///< in order, without those of zeros
};

struct StateIndex {
  Digest module = {};
  Digest inputs = {};  ///< see inputs_hash()
  std::uint64_t gas = 0;
  std::vector<StatePart> parts = {};
};

/// Returns the bytes with which the file begins, and whose SHA-256 is the state's hash.
[[nodiscard]] std::string encode_index(const StateIndex& index);

/// Fills `out` from `offset`. Fails with `malformed` if the source ends first.
[[nodiscard]] Result<> read_exactly(const ByteSource& source, std::uint64_t offset,
                                    std::span<char> out);

/// An untrusted state file with a well-formed index. Not thread-safe.
class StateFile {
 public:
  /// Reads the index, and compares its hash with `expected` before it parses anything. The source
  /// must outlive the result. Fails with `malformed`, or with the error of the source.
  [[nodiscard]] static Result<StateFile> open(const ByteSource& source,
                                              const std::optional<Digest>& expected);

  [[nodiscard]] const StateIndex& index() const { return index_; }
  [[nodiscard]] Checkpoint checkpoint() const { return {.gas = index_.gas, .hash = hash_}; }

  /// Returns where each leaf of a part begins in the file.
  [[nodiscard]] std::vector<std::uint64_t> leaf_positions(std::size_t part) const;

  /// Returns the bytes of a leaf after checking its hash. They are valid until the next read.
  [[nodiscard]] Result<std::string_view> read_leaf(const Leaf& leaf, std::uint64_t position);

  using LeafVisitor = std::function<Result<>(const Leaf& leaf, std::string_view bytes)>;

  /// Calls `visit` with each leaf of a part after checking its hash, until there is an error.
  [[nodiscard]] Result<> read_leaves(std::size_t part, const LeafVisitor& visit);

  /// Returns all bytes of a part. Fails with `malformed` if there are more than `most`.
  [[nodiscard]] Result<std::string> read_part(std::size_t part, std::size_t most);

 private:
  explicit StateFile(const ByteSource& source) : source_(&source) {}

  const ByteSource* source_;
  StateIndex index_;
  Digest hash_;
  std::vector<std::uint64_t> starts_;  // where the leaves of each part begin in the file
  std::string buffer_ = std::string(kLeafBytes, '\0');
};

}  // namespace vcp::wasm
