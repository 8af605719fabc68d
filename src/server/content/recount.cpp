// SPDX-License-Identifier: Apache-2.0
#include "recount.hpp"

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "records/keys.hpp"
#include "records/records.hpp"
#include "records/training/records.hpp"
#include "state/content/usage_records.hpp"
#include "state/tasks/checkpoint_list.hpp"
#include "state/tasks/reuse.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using store::Table;

namespace {

/// The totals of releases up to 0.2.0, which counted content once for every reference.
constexpr std::string_view kOldTotalPrefix = "stored_bytes/";

/// About this many holdings are kept in memory, and written or erased in one commit.
constexpr std::size_t kRecountBatch = 5'000;

/// A reserved owner name whose holdings sum those of all owners during the recount.
constexpr std::string_view kAllOwners;

/// Erases, in `batch`, up to `limit` keys of Table::meta that have this prefix.
Result<> erase_prefix(const store::Backend& backend, std::string_view prefix, std::size_t limit,
                      store::Batch& batch) {
  return backend.scan(Table::meta, prefix, "", store::Order::ascending,
                      [&](std::string_view key, std::string_view) {
                        if (!key.starts_with(prefix)) return false;
                        batch.erase(Table::meta, key);
                        return --limit > 0;
                      });
}

class Recount {
 public:
  Recount(store::Backend& backend, Time now) : backend_(backend), now_(now) {}

  /// Erases the records of an earlier count, starting with the marker that says it is complete.
  Result<> clear() {
    for (const std::string_view prefix : {kTotalPrefix, kHoldingPrefix}) {
      while (true) {
        store::Batch batch;
        Result<> done = erase_prefix(backend_, prefix, kRecountBatch, batch);
        if (done && batch.empty()) break;
        if (done) done = backend_.commit(batch);
        VCP_TRY(done);
      }
    }
    return {};
  }

  Result<> count() {
    Result<> done = count_table(Table::blobs, decode_blob);
    if (done) done = count_table(Table::modules, decode_module);
    if (done) done = count_table(Table::circuits, decode_circuit);
    if (done) done = count_table(Table::active, decode_task);
    if (done) done = count_table(Table::finished, decode_task);
    if (done) done = count_table(Table::fl_jobs, decode_fl_job);
    if (done) done = count_table(Table::fl_updates, decode_fl_update);
    if (done) done = flush();
    return done ? raise_contents() : done;
  }

  [[nodiscard]] const Usage::ByOwner& totals() const { return totals_; }

 private:
  struct Counted {
    std::string owner;
    Holding holding;
  };

  /// Scans the table in chunks, because the store must not be written to during a scan.
  template <class T>
  Result<> count_table(Table table, Result<T> (*decode)(std::string_view)) {
    std::string next;
    const auto visit = [&](std::string_view key, std::string_view bytes) {
      if (const Result<T> record = decode(bytes)) {
        add(key, *record);
      } else {
        spdlog::warn("not counting a record that cannot be read: {}", record.error().message);
      }
      if (counted_.size() + places_.size() < kRecountBatch) return true;
      next = std::string(key) + '\0';
      return false;
    };
    do {
      const std::string first = std::exchange(next, {});
      Result<> done = backend_.scan(table, first, "", store::Order::ascending, visit);
      if (done && !next.empty()) done = flush();
      VCP_TRY(done);
    } while (!next.empty());
    return {};
  }

  void add(std::string_view /*key*/, const Blob& blob) {
    refer(blob.owner, {blob.digest, blob.size}).uploaded = true;
  }

  void add(std::string_view /*key*/, const Module& module) {
    refer(module.owner, {module.digest, module.size});
  }

  void add(std::string_view /*key*/, const Circuit& circuit) {
    refer(circuit.owner, {circuit.digest, circuit.size});
    if (circuit.proving_key) refer(circuit.owner, *circuit.proving_key);
    if (circuit.witness_generator) refer(circuit.owner, *circuit.witness_generator);
  }

  void add(std::string_view /*key*/, const model::Task& task) {
    if (task.spec->set) places_.emplace_back(*task.spec->set, task.id);
    if (task.history) totals_[task.spec->owner] += task.history->counted_bytes;
    if (task.stretches) totals_[task.spec->owner] += checkpoint_list_bytes(task);
    for (const auto& payloads : {task.spec->payloads(), payloads_of(task), kept_states(task)}) {
      for (const model::Payload* payload : payloads) {
        refer(task.spec->owner, {*payload->content, payload->size});
      }
    }
  }

  void add(std::string_view key, const FlJob& job) {
    job_owners_.emplace(key, job.owner);
    if (job.optimizer) refer(job.owner, *job.optimizer);
    for (const FlModel& model : job.models) refer(job.owner, model.file);
    if (job.choice) refer(job.owner, job.choice->model.file);
  }

  void add(std::string_view key, const FlUpdate& update) {
    const auto job = job_owners_.find(key.substr(0, FlJobId{}.bytes.size()));
    if (job != job_owners_.end() && update.counted_in == 0) refer(job->second, update.file);
  }

  Holding& refer(const std::string& owner, const StoredFile& file) {
    add_reference(kAllOwners, file);
    return add_reference(owner, file);
  }

  Holding& add_reference(std::string_view owner, const StoredFile& file) {
    Counted& counted = counted_[holding_key(owner, file.digest)];
    counted.owner = owner;
    counted.holding = {
        .size = file.size, .references = counted.holding.references + 1, .used_at = now_};
    return counted.holding;
  }

  /// Adds the holdings in memory to those in the store.
  Result<> flush() {
    store::Batch batch;
    VCP_TRY(note_replaced_tasks(batch));
    if (totals_.empty() && !counted_.empty()) {
      spdlog::info("counting what each owner stores; this is done once");
    }
    for (auto& [key, counted] : counted_) {
      VCP_TRY_ASSIGN(const Holding stored, read_holding(backend_, key));
      if (stored.references == 0 && counted.owner != kAllOwners) {
        totals_[counted.owner] += counted.holding.size;
      }
      counted.holding.references += stored.references;
      put_holding(batch, key, counted.holding);
    }
    counted_.clear();
    return batch.empty() ? Result<>() : backend_.commit(batch);
  }

  /// Earlier releases did not record which tasks of a set a retry replaced.
  Result<> note_replaced_tasks(store::Batch& batch) {
    for (const auto& [place, task] : std::exchange(places_, {})) {
      VCP_TRY_ASSIGN(const auto holder, backend_.get(Table::set_tasks, place_key(place)));
      if (holder && *holder != task.view()) note_replaced(batch, place.set, task);
    }
    return {};
  }

  /// Raises reference counts in Table::content that are too low, and erases the temporary sums.
  /// Release 0.2.0 could release content twice, so a deletion might remove a file still in use.
  Result<> raise_contents() {
    const std::string prefix = std::string(kHoldingPrefix) + owned_key(kAllOwners, "");
    for (std::string next = prefix;;) {
      store::Batch batch;
      Result<> raised;
      const auto visit = [&](std::string_view key, std::string_view) {
        if (!key.starts_with(prefix)) return false;
        raised = raise_content(key, key.substr(prefix.size()), batch);
        next = key;
        return raised && batch.size() < kRecountBatch;
      };
      const std::string first = next;
      Result<> done = backend_.scan(Table::meta, first, "", store::Order::ascending, visit);
      if (done) done = raised;
      if (!done || batch.empty()) return done;
      if (done = backend_.commit(batch); !done) return done;
    }
  }

  Result<> raise_content(std::string_view key, std::string_view digest, store::Batch& batch) const {
    VCP_TRY_ASSIGN(const Holding sum, read_holding(backend_, key));
    VCP_TRY_ASSIGN(const auto bytes, backend_.get(Table::content, digest));
    const Result<ContentRecord> stored = bytes ? decode_content(*bytes) : ContentRecord{};
    // Content whose record is damaged is never removed.
    if (stored && stored->references < sum.references) {
      batch.put(Table::content, digest,
                encode(ContentRecord{.size = sum.size, .references = sum.references}));
    }
    batch.erase(Table::meta, key);
    return {};
  }

  store::Backend& backend_;
  Time now_;
  std::map<std::string, Counted> counted_;  // by key
  std::map<std::string, std::string, std::less<>> job_owners_;
  std::vector<std::pair<model::SetPosition, TaskId>> places_;
  Usage::ByOwner totals_;
};

}  // namespace

Result<> recount_usage(store::Backend& backend, Time now) {
  // The last commit erases the old totals, so if any exist, an older release wrote the store last.
  store::Batch last;
  VCP_TRY(erase_prefix(backend, kOldTotalPrefix, SIZE_MAX, last));
  VCP_TRY_ASSIGN(const auto mark, backend.get(Table::meta, kTotalPrefix));
  if (mark && last.empty()) return {};

  Recount recount(backend, now);
  Result<> done = recount.clear();
  if (done) done = recount.count();
  VCP_TRY(done);
  if (last.empty() && recount.totals().empty()) return {};  // A new store is left untouched.
  for (const auto& [owner, bytes] : recount.totals()) {
    if (bytes > 0) put_total(last, owner, bytes);
  }
  put_total(last, "", 0);
  return backend.commit(last);
}

}  // namespace vcp::server
