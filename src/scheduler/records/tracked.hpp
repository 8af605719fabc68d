// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "vcp/scheduler/changes.hpp"

namespace vcp::scheduler {

/// A copy-on-write record. It is modified in place until it is published, and copied after that.
/// Editing it requires its owner's list of changed records, so no change can go unpublished.
template <class Record>
class Tracked {
 public:
  explicit Tracked(std::shared_ptr<Record> record) : record_(std::move(record)) {}

  /// Returns the current record. The reference is invalidated by `edit`.
  const Record& operator*() const { return *record_; }
  const Record* operator->() const { return record_.get(); }
  [[nodiscard]] std::shared_ptr<const Record> share() const { return record_; }

  /// Adds `key` to `changed` for a record that has just been created.
  template <class Key>
  void mark_new(std::vector<Key>& changed, const Key& key) {
    changed.push_back(key);
    changed_ = durable_ = true;
  }

  /// Returns the record for editing, and adds `key` to `changed` if this is the first edit.
  /// `durable` means that the change must be written to the store.
  template <class Key>
  Record& edit(bool durable, std::vector<Key>& changed, const Key& key) {
    if (!changed_) {
      changed.push_back(key);
      record_ = std::make_shared<Record>(*record_);
      changed_ = true;
    }
    durable_ |= durable;
    return *record_;
  }

  /// Returns the changed record, stamped with `commit` if the change is durable.
  template <class Ptr>
  [[nodiscard]] Change<Ptr> publish(std::uint64_t commit) {
    if (durable_) record_->commit = commit;
    changed_ = false;
    return {record_, std::exchange(durable_, false)};
  }

 private:
  std::shared_ptr<Record> record_;
  bool changed_ = false;
  bool durable_ = false;
};

}  // namespace vcp::scheduler
