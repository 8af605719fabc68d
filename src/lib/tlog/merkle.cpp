// SPDX-License-Identifier: Apache-2.0
#include "vcp/log/merkle.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <string>

#include "vcp/base/check.hpp"
#include "vcp/base/try.hpp"

namespace vcp::log {
namespace {

constexpr char kLeafPrefix = 0;
constexpr char kNodePrefix = 1;

/// The leaves in [begin, end).
struct Range {
  std::uint64_t begin;
  std::uint64_t end;

  [[nodiscard]] std::uint64_t size() const { return end - begin; }

  /// Returns the boundary between the range's two subtrees. The size of the left subtree is the
  /// largest power of two that is less than the size of the range.
  [[nodiscard]] std::uint64_t split() const { return begin + std::bit_floor(size() - 1); }
};

/// Returns the root hash of a range, which must be a subtree of some tree.
Result<Digest> range_root(Range range, const ReadNode& read) {
  if (std::has_single_bit(range.size())) {
    const auto height = static_cast<std::uint32_t>(std::countr_zero(range.size()));
    return read(NodeId{height, range.begin >> height});
  }
  const std::uint64_t split = range.split();
  VCP_TRY_ASSIGN(const Digest left, range_root({range.begin, split}, read));
  VCP_TRY_ASSIGN(const Digest right, range_root({split, range.end}, read));
  return node_hash(left, right);
}

/// Reads the roots of the ranges in reverse order.
Result<Proof> roots_upwards(std::span<const Range> downwards, const ReadNode& read) {
  Proof proof;
  proof.reserve(downwards.size());
  for (std::size_t i = downwards.size(); i-- > 0;) {
    VCP_TRY_ASSIGN(Digest root, range_root(downwards[i], read));
    proof.push_back(root);
  }
  return proof;
}

/// Walks from a leaf, or from an old tree's last node, up to the root. `node` is the index at the
/// current height, and `last` is the last index at that height. RFC 9162 calls them fn and sn.
class PathWalker {
 public:
  PathWalker(std::uint64_t node, std::uint64_t last) : node_(node), last_(last) {}

  [[nodiscard]] bool at_root() const { return last_ == 0; }

  /// Moves up past the next sibling, and returns whether that sibling is on the left. Skips heights
  /// at which the last node has no sibling.
  bool step() {
    const bool left = is_right_child() || node_ == last_;
    if (left) {
      while (!is_right_child() && node_ != 0) up();
    }
    up();
    return left;
  }

  /// Moves up to the root of the largest complete subtree that ends with this leaf.
  void skip_right_children() {
    while (is_right_child()) up();
  }

 private:
  [[nodiscard]] bool is_right_child() const { return (node_ & 1) == 1; }
  void up() {
    node_ >>= 1;
    last_ >>= 1;
  }

  std::uint64_t node_;
  std::uint64_t last_;
};

std::unexpected<Error> wrong_length(std::size_t hashes, std::string_view compared) {
  return fail(Code::invalid, "the proof has " + std::to_string(hashes) + " hashes, " +
                                 std::string(compared) + " than expected");
}

std::unexpected<Error> root_mismatch(std::string_view what, std::uint64_t size) {
  return fail(Code::invalid, "the proof does not lead to the root of the " + std::string(what) +
                                 " tree of " + std::to_string(size) + " leaves");
}

/// Returns the proof with the old root prepended if RFC 9162 omits it, which happens when the old
/// tree is a complete subtree.
Proof complete_consistency_proof(const TreeHead& old, std::span<const Digest> proof) {
  Proof path;
  path.reserve(proof.size() + 1);
  if (std::has_single_bit(old.size)) path.push_back(old.root);
  path.insert(path.end(), proof.begin(), proof.end());
  return path;
}

}  // namespace

Digest leaf_hash(std::string_view entry) {
  std::array<char, 64> buffer;
  if (entry.size() < buffer.size()) {
    buffer[0] = kLeafPrefix;
    std::ranges::copy(entry, buffer.begin() + 1);
    return sha256({buffer.data(), entry.size() + 1});
  }
  Sha256 hash;
  hash.update({&kLeafPrefix, 1});
  hash.update(entry);
  return hash.finish();
}

Digest node_hash(const Digest& left, const Digest& right) {
  constexpr std::size_t kHash = sizeof(Digest::bytes);
  std::array<char, 1 + 2 * kHash> buffer;
  buffer[0] = kNodePrefix;
  std::memcpy(&buffer[1], left.bytes.data(), kHash);
  std::memcpy(&buffer[1 + kHash], right.bytes.data(), kHash);
  return sha256({buffer.data(), buffer.size()});
}

Result<Digest> tree_root(std::uint64_t size, const ReadNode& read) {
  if (size == 0) return sha256("");
  return range_root({0, size}, read);
}

Result<Proof> prove_inclusion(std::uint64_t index, std::uint64_t size, const ReadNode& read) {
  VCP_CHECK(index < size);
  std::vector<Range> siblings;
  for (Range range{0, size}; range.size() > 1;) {
    const std::uint64_t split = range.split();
    const bool left = index < split;
    siblings.push_back(left ? Range{split, range.end} : Range{range.begin, split});
    range = left ? Range{range.begin, split} : Range{split, range.end};
  }
  return roots_upwards(siblings, read);
}

Result<Proof> prove_consistency(std::uint64_t old_size, std::uint64_t size, const ReadNode& read) {
  VCP_CHECK(old_size <= size);
  if (old_size == 0) return Proof{};
  std::vector<Range> roots;
  Range range{0, size};
  while (range.end != old_size) {
    const std::uint64_t split = range.split();
    const bool left = old_size <= split;
    roots.push_back(left ? Range{split, range.end} : Range{range.begin, split});
    range = left ? Range{range.begin, split} : Range{split, range.end};
  }
  if (range.begin != 0) roots.push_back(range);  // else it is the old root, which the verifier has
  return roots_upwards(roots, read);
}

Result<Digest> root_from_inclusion(std::uint64_t index, std::uint64_t size, const Digest& leaf,
                                   std::span<const Digest> proof) {
  if (index >= size) {
    return fail(Code::invalid, "there is no leaf " + std::to_string(index) + " in a tree of " +
                                   std::to_string(size) + " leaves");
  }
  PathWalker walker(index, size - 1);
  Digest root = leaf;
  for (const Digest& sibling : proof) {
    if (walker.at_root()) return wrong_length(proof.size(), "more");
    root = walker.step() ? node_hash(sibling, root) : node_hash(root, sibling);
  }
  if (!walker.at_root()) return wrong_length(proof.size(), "fewer");
  return root;
}

Result<> verify_consistency(const TreeHead& old, const TreeHead& next,
                            std::span<const Digest> proof) {
  if (old.size > next.size) {
    return fail(Code::invalid, "the tree shrank from " + std::to_string(old.size) + " leaves to " +
                                   std::to_string(next.size));
  }
  if (old.size == 0 || old.size == next.size) {
    if (!proof.empty()) return wrong_length(proof.size(), "more");
    if (old.size == next.size && old.root != next.root) {
      return fail(Code::invalid,
                  "two trees of " + std::to_string(old.size) + " leaves have different roots");
    }
    return {};
  }

  const Proof path = complete_consistency_proof(old, proof);
  if (path.empty()) return wrong_length(0, "fewer");
  PathWalker walker(old.size - 1, next.size - 1);
  walker.skip_right_children();
  Digest old_root = path.front();
  Digest next_root = path.front();
  for (const Digest& hash : std::span(path).subspan(1)) {
    if (walker.at_root()) return wrong_length(proof.size(), "more");
    const bool left = walker.step();
    if (left) old_root = node_hash(hash, old_root);
    next_root = left ? node_hash(hash, next_root) : node_hash(next_root, hash);
  }
  if (!walker.at_root()) return wrong_length(proof.size(), "fewer");
  if (next_root != next.root) return root_mismatch("new", next.size);
  if (old_root != old.root) return root_mismatch("old", old.size);
  return {};
}

}  // namespace vcp::log
