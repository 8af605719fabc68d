// SPDX-License-Identifier: Apache-2.0
#include "vcp/coordinator/usage.hpp"

#include <algorithm>

#include "stored.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/coordinator/fl_records.hpp"

namespace vcp::coordinator {

using store::Table;

namespace {

/// Each owner's bytes stand in the table `meta` under this and its name; this alone says that they
/// have been counted.
constexpr std::string_view kPrefix = "stored_bytes/";

std::uint64_t bytes_of(const mesh::Task& task) {
  std::uint64_t bytes = 0;
  for (const mesh::Payload* payload : task.spec->payloads()) bytes += payload->size;
  for (const mesh::Answer& answer : task.answers) {
    for (const mesh::Payload* payload : answer.result->payloads()) bytes += payload->size;
  }
  if (task.assembled && task.assembled->output.content) bytes += task.assembled->output.size;
  return bytes;
}

std::uint64_t bytes_of(const Circuit& circuit) {
  std::uint64_t bytes = circuit.size;
  for (const auto& file : {circuit.proving_key, circuit.witness_generator}) {
    if (file) bytes += file->size;
  }
  return bytes;
}

std::uint64_t bytes_of(const FlJob& job) {
  std::uint64_t bytes = job.optimizer ? job.optimizer->size : 0;
  for (const FlModel& model : job.models) bytes += model.file.size;
  return bytes;
}

/// Adds up a table; an error at the first record that is damaged.
template <class T, class Add>
Result<> count_table(const store::Backend& backend, Table table,
                     Result<T> (*decode)(std::string_view), Add add) {
  Result<> damage;
  const auto visit = [&](std::string_view key, std::string_view bytes) {
    const Result<T> record = decode(bytes);
    if (record) {
      add(key, *record);
    } else {
      damage = std::unexpected(record.error());
    }
    return record.has_value();
  };
  const Result<> scanned = backend.scan(table, "", "", store::Order::ascending, visit);
  return scanned ? damage : scanned;
}

Result<Usage::ByOwner> count_all(const store::Backend& backend) {
  Usage::ByOwner counted;
  std::map<std::string, std::string> owners;  // of FL jobs, by id
  const auto add_task = [&](std::string_view, const mesh::Task& task) {
    counted[task.spec->owner] += bytes_of(task);
  };
  const auto add_upload = [&](std::string_view, const auto& upload) {
    counted[upload.owner] += upload.size;
  };
  Result<> done = count_table(backend, Table::modules, decode_module, add_upload);
  if (done) done = count_table(backend, Table::blobs, decode_blob, add_upload);
  if (done) {
    done = count_table(
        backend, Table::circuits, decode_circuit,
        [&](std::string_view, const Circuit& each) { counted[each.owner] += bytes_of(each); });
  }
  if (done) done = count_table(backend, Table::active, decode_task, add_task);
  if (done) done = count_table(backend, Table::finished, decode_task, add_task);
  if (done) {
    done = count_table(backend, Table::fl_jobs, decode_fl_job,
                       [&](std::string_view, const FlJob& job) {
                         counted[job.owner] += bytes_of(job);
                         owners[std::string(job.id.view())] = job.owner;
                       });
  }
  if (done) {
    done = count_table(backend, Table::fl_updates, decode_fl_update,
                       [&](std::string_view key, const FlUpdate& update) {
                         const auto job = owners.find(std::string(key.substr(0, 16)));
                         if (job == owners.end() || update.counted_in != 0) return;
                         counted[job->second] += update.file.size;
                       });
  }
  if (!done) return std::unexpected(done.error());
  return counted;
}

}  // namespace

std::uint64_t Usage::of(std::string_view owner) const {
  const std::lock_guard lock(mutex_);
  const auto found = bytes_.find(owner);
  return found == bytes_.end() ? 0 : found->second;
}

Usage::ByOwner Usage::all() const {
  const std::lock_guard lock(mutex_);
  return bytes_;
}

Result<> Usage::load(const store::Backend& backend) {
  ByOwner stored;
  bool counted = false;
  const auto visit = [&](std::string_view key, std::string_view bytes) {
    if (!key.starts_with(kPrefix)) return false;
    counted = true;
    key.remove_prefix(kPrefix.size());
    if (!key.empty() && bytes.size() == sizeof(std::uint64_t)) {
      stored.emplace(key, read_u64(bytes));
    }
    return true;
  };
  const Result<> scanned = backend.scan(Table::meta, kPrefix, "", store::Order::ascending, visit);
  if (!scanned) return scanned;
  if (!counted) {
    auto all = count_all(backend);
    if (!all) return std::unexpected(all.error());
    stored = std::move(*all);
  }
  const std::lock_guard lock(mutex_);
  bytes_ = std::move(stored);
  changed_.clear();
  if (counted) return {};
  changed_.insert("");
  for (const auto& [owner, bytes] : bytes_) changed_.insert(owner);
  return {};
}

void Usage::add(const std::string& owner, std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  bytes_[owner] += bytes;
  changed_.insert(owner);
}

void Usage::subtract(const std::string& owner, std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  std::uint64_t& left = bytes_[owner];
  left -= std::min(left, bytes);
  changed_.insert(owner);
}

void Usage::record(store::Batch& batch) {
  const std::lock_guard lock(mutex_);
  for (const std::string& owner : changed_) {
    const std::string key = std::string(kPrefix) + owner;
    const auto found = bytes_.find(owner);
    if (found != bytes_.end() && found->second == 0) {
      batch.erase(Table::meta, key);
      bytes_.erase(found);
      continue;
    }
    std::string value;
    if (found != bytes_.end()) append_u64(value, found->second);
    batch.put(Table::meta, key, value);
  }
  changed_.clear();
}

}  // namespace vcp::coordinator
