// SPDX-License-Identifier: Apache-2.0
#include "cosigned_checkpoints.hpp"

#include <algorithm>
#include <utility>

namespace vcp::daemon {

std::size_t CosignedCheckpoints::Entry::count() const {
  const auto is_present = [](const std::string& line) { return !line.empty(); };
  return static_cast<std::size_t>(std::ranges::count_if(lines, is_present));
}

CosignedCheckpoints::CosignedCheckpoints(std::size_t witnesses, const Checkpoint& first)
    : witnesses_(witnesses), newest_(make_entry(first)), anchor_(newest_), agreed_(newest_) {}

void CosignedCheckpoints::offer(const Checkpoint& checkpoint) {
  if (checkpoint->tree.size() <= newest_->size()) return;
  newest_ = make_entry(checkpoint);
  advance_anchor();
}

std::shared_ptr<CosignedCheckpoints::Entry> CosignedCheckpoints::next(std::size_t witness,
                                                                      bool again) const {
  if (can_add(witness, *anchor_)) return anchor_;
  if (can_add(witness, *newest_)) return newest_;
  return again && old_size(witness) <= newest_->size() ? newest_ : nullptr;
}

std::uint64_t CosignedCheckpoints::old_size(std::size_t witness) const {
  return witnesses_[witness].old_size;
}

void CosignedCheckpoints::set_old_size(std::size_t witness, std::uint64_t size) {
  witnesses_[witness].old_size = size;
  advance_anchor();
}

void CosignedCheckpoints::add(std::size_t witness, const std::shared_ptr<Entry>& entry,
                              std::string line) {
  entry->lines[witness] = std::move(line);
  auto cosigned = std::make_shared<server::ReceiptLog::Published>(*entry->plain);
  for (const std::string& each : entry->lines) cosigned->checkpoint += each;
  entry->cosigned = std::move(cosigned);
  witnesses_[witness] = {.old_size = entry->size(), .failing = false};
  keep(entry);
  advance_anchor();
}

void CosignedCheckpoints::add_failure(std::size_t witness) {
  witnesses_[witness].failing = true;
  advance_anchor();
}

CosignedCheckpoints::Checkpoint CosignedCheckpoints::most_cosigned(std::uint64_t leaves) const {
  const Entry* best = nullptr;
  for (const auto& entry : kept_) {
    if (entry->size() >= leaves && (!best || entry->count() > best->count())) best = entry.get();
  }
  return best ? best->cosigned : nullptr;
}

std::shared_ptr<CosignedCheckpoints::Entry> CosignedCheckpoints::make_entry(
    const Checkpoint& checkpoint) const {
  return std::make_shared<Entry>(Entry{.plain = checkpoint,
                                       .lines = std::vector<std::string>(witnesses_.size()),
                                       .cosigned = checkpoint});
}

/// Anyone may send this log's checkpoints to a witness, so the witness may already be past `entry`.
bool CosignedCheckpoints::can_add(std::size_t witness, const Entry& entry) const {
  return entry.lines[witness].empty() && old_size(witness) <= entry.size();
}

void CosignedCheckpoints::advance_anchor() {
  while (true) {
    for (std::size_t witness = 0; witness < witnesses_.size(); ++witness) {
      if (!witnesses_[witness].failing && can_add(witness, *anchor_)) return;
    }
    if (anchor_->count() > 0) agreed_ = anchor_;
    if (anchor_ == newest_) return;
    anchor_ = newest_;
  }
}

void CosignedCheckpoints::keep(const std::shared_ptr<Entry>& entry) {
  const auto replaces = [](const Entry& later, const Entry& earlier) {
    return later.size() >= earlier.size() && later.count() >= earlier.count();
  };
  std::erase_if(kept_, [&](const auto& other) { return replaces(*entry, *other); });
  if (std::ranges::none_of(kept_, [&](const auto& other) { return replaces(*other, *entry); })) {
    kept_.push_back(entry);
  }
}

}  // namespace vcp::daemon
