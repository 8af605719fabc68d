// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "vcp/base/hash.hpp"
#include "vcp/base/result.hpp"

/// The Merkle tree of RFC 6962, section 2, and its proofs, with the algorithms of RFC 9162,
/// section 2.1. Nothing here stores a tree: the caller supplies the nodes for proofs.
namespace vcp::log {

/// Returns SHA-256(0x00 || entry).
[[nodiscard]] Digest leaf_hash(std::string_view entry);

/// Returns SHA-256(0x01 || left || right).
[[nodiscard]] Digest node_hash(const Digest& left, const Digest& right);

/// Identifies a tree.
struct TreeHead {
  std::uint64_t size = 0;  ///< number of leaves
  Digest root;

  friend bool operator==(const TreeHead&, const TreeHead&) = default;
};

/// The root of the complete subtree over the 2^height leaves that start at `index` <<
/// `height`. Once the subtree is complete, its hash is the same in every later tree.
struct NodeId {
  std::uint32_t height = 0;
  std::uint64_t index = 0;

  friend bool operator==(const NodeId&, const NodeId&) = default;
};

/// Returns the hash of a complete subtree. Only called for subtrees inside the tree.
using ReadNode = std::function<Result<Digest>(NodeId)>;

/// The hashes of a proof, from the leaf upwards, in the order of RFC 9162.
using Proof = std::vector<Digest>;

/// Returns the root of the tree over the first `size` leaves. Fails only if `read` does.
[[nodiscard]] Result<Digest> tree_root(std::uint64_t size, const ReadNode& read);

/// Proves that leaf `index` < `size` is in the tree of `size` leaves. Fails only if `read` does.
[[nodiscard]] Result<Proof> prove_inclusion(std::uint64_t index, std::uint64_t size,
                                            const ReadNode& read);

/// Proves that the tree of `size` leaves begins with the tree of `old_size` <= `size`
/// leaves. The proof is empty if `old_size` is 0 or `size`. Fails only if `read` does.
[[nodiscard]] Result<Proof> prove_consistency(std::uint64_t old_size, std::uint64_t size,
                                              const ReadNode& read);

/// Computes the root from a leaf and its proof. Fails with `invalid`
/// if there is no such leaf, or if the proof has the wrong length.
[[nodiscard]] Result<Digest> root_from_inclusion(std::uint64_t index, std::uint64_t size,
                                                 const Digest& leaf, std::span<const Digest> proof);

/// Verifies that `old` is a prefix of `next`. Fails with `invalid` unless the proof shows this.
[[nodiscard]] Result<> verify_consistency(const TreeHead& old, const TreeHead& next,
                                          std::span<const Digest> proof);

}  // namespace vcp::log
