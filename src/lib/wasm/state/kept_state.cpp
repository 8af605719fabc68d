// SPDX-License-Identifier: Apache-2.0
#include "kept_state.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "vcp/base/try.hpp"

namespace vcp::wasm {

std::uint64_t KeptState::disk_bytes(const StateIndex& index) const {
  std::set<Digest> seen;
  std::uint64_t bytes = 0;
  for (const StatePart& part : index.parts) {
    for (const Leaf& leaf : part.leaves) {
      if (seen.insert(leaf.hash).second) bytes += on_disk(leaf.size);
    }
  }
  return bytes;
}

/// Gives each leaf a slot, and frees the slots that are left. New leaves overwrite outdated ones if
/// they can, because a file system may write a range to disk before it turns it into a hole.
void KeptState::assign_slots(const StateIndex& index) {
  Slots outdated = std::exchange(slots_, {});
  for (const StatePart& part : index.parts) {
    for (const Leaf& leaf : part.leaves) slots_.insert(outdated.extract(leaf.hash));
  }
  std::multimap<std::uint64_t, std::shared_ptr<StoredFile>> spare;
  for (auto& [hash, slot] : outdated) {
    const std::uint64_t bytes = on_disk(slot->size());
    spare.emplace(bytes, std::move(slot));
  }
  pieces_.clear();
  std::uint64_t end = head_.size();
  for (const StatePart& part : index.parts) {
    for (const Leaf& leaf : part.leaves) {
      std::shared_ptr<StoredFile>& slot = slots_[leaf.hash];
      const bool is_new = slot == nullptr;
      if (is_new) {
        auto found = spare.extract(on_disk(leaf.size));
        slot = found ? std::move(found.mapped()) : std::make_shared<StoredFile>(storage_);
      }
      end += leaf.size;
      pieces_.push_back({.end = end, .size = leaf.size, .slot = slot.get(), .is_new = is_new});
    }
  }
}

Result<> KeptState::replace(const LiveState& state, const MayContinue& may_continue) {
  head_ = state.head;
  assign_slots(state.index);
  storage_->discard_free_blocks();
  std::string buffer(kLeafBytes, '\0');
  auto piece = pieces_.begin();
  for (std::size_t part = 0; part < state.contents.size(); ++part) {
    for (const Leaf& leaf : state.index.parts[part].leaves) {
      const Piece& target = *piece++;
      if (!target.is_new) continue;
      VCP_TRY(may_continue());
      const std::span<char> bytes = std::span(buffer).first(leaf.size);
      VCP_TRY(read_exactly(state.contents[part], leaf.offset(), bytes));
      VCP_TRY(target.slot->write(0, {bytes.data(), bytes.size()}));
    }
  }
  return {};
}

Result<std::size_t> KeptState::read(std::uint64_t offset, std::span<char> out) const {
  if (offset < head_.size()) {
    return head_.copy(out.data(), out.size(), static_cast<std::size_t>(offset));
  }
  std::size_t done = 0;
  auto piece = std::ranges::upper_bound(pieces_, offset, {}, &Piece::end);
  for (; piece != pieces_.end() && done < out.size(); ++piece) {
    const auto left = static_cast<std::size_t>(piece->end - offset - done);
    const std::span<char> part = out.subspan(done, std::min(left, out.size() - done));
    VCP_TRY(piece->slot->read(piece->size - left, part));
    done += part.size();
  }
  return done;
}

ByteSource KeptState::into_file() && {
  const std::uint64_t size = pieces_.empty() ? head_.size() : pieces_.back().end;
  return {
      .size = size,
      .read = [kept = std::make_shared<const KeptState>(std::move(*this))](
                  std::uint64_t offset, std::span<char> out) { return kept->read(offset, out); }};
}

}  // namespace vcp::wasm
