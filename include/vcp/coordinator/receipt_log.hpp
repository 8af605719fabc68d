// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "vcp/base/async.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/signal.hpp"
#include "vcp/base/time.hpp"
#include "vcp/coordinator/stored_log.hpp"
#include "vcp/log/note.hpp"
#include "vcp/log/tree.hpp"
#include "vcp/mesh/task.hpp"
#include "vcp/store/backend.hpp"

namespace vcp::coordinator {

/// The receipt of a completed task in canonical JSON: the request, the result, and how it was
/// verified. docs/transparency-log.md lists the members. `engine` names the sandbox needed to
/// run the task again; `salt` is 128 random bits, so that the digest reveals nothing.
[[nodiscard]] std::string render_receipt(const mesh::Task& task, std::string_view engine,
                                         std::string_view salt);

/// A receipt as issued, and the leaf with its SHA-256.
struct IssuedReceipt {
  std::uint64_t leaf_index = 0;
  std::string receipt;
};

/// The transparency log of receipts. The writer adds a receipt, its entry and the tiles
/// it completes to the batch that records the completion. Readers see the tree of the
/// last published checkpoint. All of it is durable, so a checkpoint is never taken back.
///
/// A copy of the store does not know what its original logs later. So the log ends in the
/// copy, which starts a new one under another name, beginning with the old log's leaves.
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

    /// If set, it gets each durable checkpoint, and must see to it that `publish` is called.
    std::function<void(std::shared_ptr<const Published>)> publisher = {};
  };

  /// `backend` and `random` must outlive the log.
  ReceiptLog(const store::Backend& backend, Random& random, Options options);

  // --- For readers. Thread-safe.

  [[nodiscard]] std::shared_ptr<const Published> published() const;

  using Ended = EndedLog;

  /// The earlier logs that this one continues, oldest first. Never changes after loading.
  [[nodiscard]] const std::vector<Ended>& ended() const { return ended_; }

  /// Returns the published tree once it contains the leaf, or after the timeout.
  [[nodiscard]] Async<std::shared_ptr<const Published>> covering(std::uint64_t leaf, Duration wait);

  /// A tile or bundle of entries of the published tree, as sent to
  /// clients. Fails with `not_found` if it is not part of the tree.
  [[nodiscard]] Result<std::string> read(const log::TilePath& path) const;

  /// A task's receipt; nothing if there is none, or if it is no longer stored.
  [[nodiscard]] Result<std::optional<IssuedReceipt>> find(const TaskId& task) const;

  /// The receipt as JSON, with its proof of inclusion in `in`, which must cover it.
  [[nodiscard]] Result<std::string> with_evidence(const IssuedReceipt& issued,
                                                  const Published& in) const;

  /// The log's name, which is also that of its keys.
  [[nodiscard]] const std::string& name() const { return options_.keys.front().verifier().name; }

  /// This process's sandbox.
  [[nodiscard]] const std::string& engine() const { return options_.engine; }

  /// The keys that sign, one per line.
  [[nodiscard]] std::string verifier_keys() const;

  // --- Only for the writer.

  /// Loads the log from the store. Fails with `corrupt` if it is inconsistent, and
  /// with `conflict` if it has a different name, or if a log with this name has ended.
  [[nodiscard]] Result<> load();

  /// Ends the loaded log, in a copy of the store.
  void end(store::Batch& batch) const;

  /// Issues the receipt for a task that completes in this
  /// batch, and returns its digest. `engine` is the node's
  /// sandbox; if it is empty, the receipt names this process's.
  Digest issue(store::Batch& batch, const mesh::Task& task, const std::string& engine = {});

  /// Deletes the receipt. Its leaf remains.
  static void forget(store::Batch& batch, const TaskId& task);

  /// Adds the leaves issued since the last call, and completed tiles, to the batch.
  void append(store::Batch& batch);

  /// When to sign the next checkpoint; nothing while all leaves are covered.
  [[nodiscard]] std::optional<Time> due() const;

  /// Signs the current tree, which can be published once it
  /// is durable. `now` and `due` are from the steady clock.
  [[nodiscard]] std::shared_ptr<const Published> sign(Time now);

  /// Publishes the checkpoint, or hands it to the publisher if there is one.
  void make_public(std::shared_ptr<const Published> next);

  /// Thread-safe.
  void publish(std::shared_ptr<const Published> next);

 private:
  [[nodiscard]] Result<> load_names();

  const store::Backend& backend_;
  const StoredLog stored_;
  BufferedRandom random_;
  const Options options_;
  std::vector<Ended> ended_;

  mutable std::mutex mutex_;
  std::shared_ptr<const Published> published_;
  std::multimap<std::uint64_t, std::shared_ptr<Signal>> waiting_;  ///< by the leaf that is awaited

  // --- Only for the writer.
  bool is_named_ = false;  ///< whether the name is in the store
  log::Tree tree_;
  std::vector<Digest> issued_;  ///< of this turn's receipts
  std::uint64_t signed_size_ = 0;
  Time next_;
};

}  // namespace vcp::coordinator
