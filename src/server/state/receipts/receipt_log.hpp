// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "stored_log.hpp"
#include "vcp/base/async.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/base/system/signal.hpp"
#include "vcp/base/time.hpp"
#include "vcp/log/note.hpp"
#include "vcp/log/tree.hpp"
#include "vcp/model/task.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::server {

/// Returns the receipt of a completed task as canonical JSON: the request, the result, and how it
/// was verified. docs/reference/receipts.md lists the members. `engine` names the sandbox needed to
/// rerun the task. `salt` is 128 random bits, so that the receipt's digest reveals nothing.
[[nodiscard]] std::string render_receipt(const model::Task& task, std::string_view engine,
                                         std::string_view salt);

/// A receipt as it was issued, and the index of the leaf that holds its SHA-256.
struct IssuedReceipt {
  std::uint64_t leaf_index = 0;
  std::string receipt;
};

/// The transparency log of receipts. The writer adds a receipt, its entry and any completed tiles
/// to the batch that records the task's completion. Readers see the tree of the last published
/// checkpoint. That tree is always durable, so a checkpoint is never retracted.
///
/// A copy of the store lacks the entries that the original adds later. The copy therefore ends
/// the log and starts a new one under a different name, beginning with the old log's leaves.
class ReceiptLog {
 public:
  /// An immutable tree with its signed head.
  struct Published {
    log::Tree tree;
    std::string checkpoint;
  };

  struct Options {
    std::vector<log::SignerKey> keys;  ///< all with the same name; each signs every checkpoint
    std::string engine;                ///< see wasm::Engine::name
    Duration interval{100};            ///< time between checkpoints while there are new leaves

    /// If set, receives each durable checkpoint and is responsible for calling `publish`.
    std::function<void(std::shared_ptr<const Published>)> publisher = {};
  };

  /// `backend` and `random` must outlive the log.
  ReceiptLog(const store::Backend& backend, Random& random, Options options);

  // --- For readers. Thread-safe.

  [[nodiscard]] std::shared_ptr<const Published> published() const;

  using Ended = EndedLog;

  /// Returns the earlier logs that this one continues, oldest first. Constant after loading.
  [[nodiscard]] const std::vector<Ended>& ended() const { return ended_; }

  /// Returns the published tree once it contains the leaf, or after the timeout.
  [[nodiscard]] Async<std::shared_ptr<const Published>> covering(std::uint64_t leaf, Duration wait);

  /// Returns a tile or entry bundle of the published tree, in the form served to clients. Fails
  /// with `not_found` if it is not part of the tree.
  [[nodiscard]] Result<std::string> read(const log::TilePath& path) const;

  /// Returns a receipt, or nothing if none was issued or it has been deleted.
  [[nodiscard]] Result<std::optional<IssuedReceipt>> find(std::string_view key) const;
  [[nodiscard]] Result<std::optional<IssuedReceipt>> find(const TaskId& task) const {
    return find(task.view());
  }

  /// Returns the receipt as JSON with its inclusion proof. The tree `in` must contain the receipt.
  [[nodiscard]] Result<std::string> with_evidence(const IssuedReceipt& issued,
                                                  const Published& in) const;

  /// Returns the log's name, which is also the name of its keys.
  [[nodiscard]] const std::string& name() const { return options_.keys.front().verifier().name; }

  /// Returns the verifier keys that correspond to the signing keys, one per line.
  [[nodiscard]] std::string verifier_keys() const;

  // --- Only for the writer.

  /// Loads the log from the store. Fails with `corrupt` if it is inconsistent, and
  /// with `conflict` if it has a different name, or if a log with this name has ended.
  [[nodiscard]] Result<> load();

  /// Marks the loaded log as ended. Used only on a copy of the store.
  void end(store::Batch& batch) const;

  /// Issues the receipt for a task that completes in this batch, and returns its digest. `engine`
  /// is the node's sandbox; if it is empty, the receipt names this process's sandbox.
  Digest issue(store::Batch& batch, const model::Task& task, const std::string& engine = {});

  /// Issues any receipt in canonical JSON, stores it under `key`, and returns its digest.
  Digest issue(store::Batch& batch, std::string_view key, std::string_view receipt);

  /// Deletes the receipt. Its leaf remains.
  static void forget(store::Batch& batch, std::string_view key);
  static void forget(store::Batch& batch, const TaskId& task) { forget(batch, task.view()); }

  /// Adds the leaves issued since the last call, and completed tiles, to the batch.
  void append(store::Batch& batch);

  /// Returns when the next checkpoint is due, or nothing if the last one covers all leaves.
  [[nodiscard]] std::optional<Time> due() const;

  /// Signs the current tree. The checkpoint may be published once the tree is durable. `now` and
  /// `due` use the steady clock.
  [[nodiscard]] std::shared_ptr<const Published> sign(Time now);

  /// Publishes the checkpoint, or hands it to the publisher if there is one.
  void make_public(std::shared_ptr<const Published> next);

  /// Makes the checkpoint visible to readers. Thread-safe.
  void publish(std::shared_ptr<const Published> next);

 private:
  [[nodiscard]] Result<> load_names();

  const store::Backend& backend_;
  const StoredLog stored_;
  BufferedRandom random_;
  const Options options_;
  std::vector<Ended> ended_;

  mutable Mutex mutex_;
  std::shared_ptr<const Published> published_ VCP_GUARDED_BY(mutex_);
  /// Keyed by the awaited leaf.
  std::multimap<std::uint64_t, std::shared_ptr<Signal>> waiting_ VCP_GUARDED_BY(mutex_);

  // --- Only for the writer.
  bool is_named_ = false;  ///< whether the name is in the store
  log::Tree tree_;
  std::vector<Digest> issued_;  ///< digests of this cycle's receipts
  std::uint64_t signed_size_ = 0;
  Time next_;
};

}  // namespace vcp::server
