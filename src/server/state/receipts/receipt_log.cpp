// SPDX-License-Identifier: Apache-2.0
#include "receipt_log.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "vcp/base/big_endian.hpp"
#include "vcp/base/try.hpp"
#include "vcp/log/checkpoint.hpp"
#include "vcp/log/receipt.hpp"

namespace vcp::server {

using log::TilePath;
using store::Table;

namespace {

constexpr std::size_t kSaltBytes = 16;

/// Decodes a stored receipt: its eight-byte index in the log, followed by its text.
Result<IssuedReceipt> decode_receipt(std::string_view bytes) {
  if (bytes.size() < sizeof(std::uint64_t)) {
    return fail(Code::corrupt, "the receipt log is damaged: a receipt is truncated");
  }
  return IssuedReceipt{.leaf_index = read_u64(bytes),
                       .receipt = std::string(bytes.substr(sizeof(std::uint64_t)))};
}

}  // namespace

ReceiptLog::ReceiptLog(const store::Backend& backend, Random& random, Options options)
    : backend_(backend),
      stored_(backend),
      random_(random),
      options_(std::move(options)),
      published_(std::make_shared<const Published>()) {}

// --- Readers

std::shared_ptr<const ReceiptLog::Published> ReceiptLog::published() const {
  const MutexLock lock(mutex_);
  return published_;
}

Async<std::shared_ptr<const ReceiptLog::Published>> ReceiptLog::covering(std::uint64_t leaf,
                                                                         Duration wait) {
  const auto covered = std::make_shared<Signal>();
  {
    const MutexLock lock(mutex_);
    if (leaf < published_->tree.size()) co_return published_;
    waiting_.emplace(leaf, covered);
  }
  co_await wait_until(covered, std::chrono::steady_clock::now() + wait);
  const MutexLock lock(mutex_);
  const auto [first, last] = waiting_.equal_range(leaf);
  const auto still = std::find_if(first, last, [&](const auto& w) { return w.second == covered; });
  if (still != last) waiting_.erase(still);
  co_return published_;
}

Result<std::string> ReceiptLog::read(const TilePath& path) const {
  const auto shown = published();
  if (path.width > log::tile_width(path.id(), shown->tree.size())) {
    return fail(Code::not_found, "the log has no such tile");
  }
  if (!path.level) {
    const std::uint64_t first = path.index * log::kTileWidth;
    VCP_TRY_ASSIGN(const auto bundle, stored_.entries(first, first + path.width));
    return log::entry_bundle(bundle);
  }
  VCP_TRY_ASSIGN(const auto tile, shown->tree.tiles(stored_.tiles())(path));
  return tile.served(path.width);
}

Result<std::optional<IssuedReceipt>> ReceiptLog::find(std::string_view key) const {
  VCP_TRY_ASSIGN(const auto stored, backend_.get(Table::receipts, key));
  if (!stored) return std::nullopt;
  return decode_receipt(*stored);
}

Result<std::string> ReceiptLog::with_evidence(const IssuedReceipt& issued,
                                              const Published& in) const {
  const std::uint64_t size = in.tree.size();
  VCP_TRY_ASSIGN(auto proof,
                 log::prove_inclusion(issued.leaf_index, size,
                                      log::nodes_in_tiles(size, in.tree.tiles(stored_.tiles()))));
  return log::receipt_with_evidence(issued.receipt, {.leaf_index = issued.leaf_index,
                                                     .tree_size = size,
                                                     .inclusion_proof = std::move(proof),
                                                     .checkpoint = in.checkpoint});
}

std::string ReceiptLog::verifier_keys() const {
  std::string lines;
  for (const log::SignerKey& key : options_.keys) lines += key.verifier().to_string() + '\n';
  return lines;
}

// --- The writer

Result<> ReceiptLog::load() {
  if (options_.keys.empty()) return fail(Code::invalid, "the receipt log has no key");
  VCP_TRY(load_names());
  VCP_TRY_ASSIGN(auto tree, stored_.tree());
  tree_ = std::move(tree);
  publish(sign(Time::min()));
  return {};
}

/// Loads the names of this log and of the ended logs, and checks the keys' name against them.
Result<> ReceiptLog::load_names() {
  VCP_TRY_ASSIGN(const auto stored, stored_.name());
  is_named_ = stored.has_value();
  if (is_named_ && *stored != name()) {
    return fail(Code::conflict, "the receipt log is named " + *stored + ", but the keys are for " +
                                    name() + ": restore the keys that it was created with");
  }
  VCP_TRY_ASSIGN(auto ended, stored_.ended());
  ended_ = std::move(ended);
  if (std::ranges::find(ended_, name(), &Ended::name) != ended_.end()) {
    return fail(Code::conflict, "the receipt log " + name() +
                                    " has ended because this store was restored from a backup: "
                                    "the next log needs keys with another name");
  }
  return {};
}

void ReceiptLog::end(store::Batch& batch) const {
  StoredLog::put_ended(batch, ended_.size(),
                       {.keys = verifier_keys(), .checkpoint = published()->checkpoint});
}

Digest ReceiptLog::issue(store::Batch& batch, const model::Task& task, const std::string& engine) {
  std::array<std::byte, kSaltBytes> salt;
  random_.fill(salt);
  const std::string receipt =
      render_receipt(task, engine.empty() ? options_.engine : engine,
                     {reinterpret_cast<const char*>(salt.data()), salt.size()});
  return issue(batch, task.id.view(), receipt);
}

Digest ReceiptLog::issue(store::Batch& batch, std::string_view key, std::string_view receipt) {
  batch.put(Table::receipts, key, [&](std::string& record) {
    append_u64(record, tree_.size() + issued_.size());
    record += receipt;
  });
  return issued_.emplace_back(sha256(receipt));
}

void ReceiptLog::forget(store::Batch& batch, std::string_view key) {
  batch.erase(Table::receipts, key);
}

void ReceiptLog::append(store::Batch& batch) {
  if (issued_.empty()) return;
  if (!std::exchange(is_named_, true)) StoredLog::put_name(batch, name());
  std::vector<Digest> leaves;
  leaves.reserve(issued_.size());
  for (const Digest& entry : issued_) leaves.push_back(log::leaf_hash(entry.view()));
  StoredLog::put_entries(batch, tree_.size(), issued_);
  for (const log::StoredTile& tile : tree_.append(leaves)) StoredLog::put_tile(batch, tile);
  issued_.clear();
}

std::optional<Time> ReceiptLog::due() const {
  if (tree_.size() == signed_size_) return std::nullopt;
  return next_;
}

std::shared_ptr<const ReceiptLog::Published> ReceiptLog::sign(Time now) {
  signed_size_ = tree_.size();
  next_ = now + options_.interval;
  const log::Checkpoint checkpoint{.origin = name(), .tree = tree_.head()};
  return std::make_shared<const Published>(Published{
      .tree = tree_, .checkpoint = log::sign_note(log::to_text(checkpoint), options_.keys)});
}

void ReceiptLog::make_public(std::shared_ptr<const Published> next) {
  if (options_.publisher) {
    options_.publisher(std::move(next));
  } else {
    publish(std::move(next));
  }
}

void ReceiptLog::publish(std::shared_ptr<const Published> next) {
  std::vector<std::shared_ptr<Signal>> covered;
  {
    const MutexLock lock(mutex_);
    published_ = std::move(next);
    const auto end = waiting_.lower_bound(published_->tree.size());
    for (auto waiter = waiting_.begin(); waiter != end; waiter = waiting_.erase(waiter)) {
      covered.push_back(std::move(waiter->second));
    }
  }
  for (const auto& signal : covered) signal->set();
}

}  // namespace vcp::server
