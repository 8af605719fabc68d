// SPDX-License-Identifier: Apache-2.0
#include "records.hpp"

#include <algorithm>

#include "record_members.hpp"

namespace vcp::server {

namespace {

/// Returns whether every file refers to a payload that exists.
bool is_consistent(const model::TaskFiles& files) {
  return std::ranges::all_of(
      files.list,
      [most = files.contents.size()](const model::TaskFile& file) { return file.content < most; });
}

bool is_consistent(const model::TaskResult& result) {
  return !result.written || is_consistent(result.written->files);
}

/// Returns whether the task satisfies the invariants that other code relies on.
bool is_consistent(const model::Task& task) {
  if (!task.spec || (task.spec->training && !task.spec->training->model.content)) return false;
  if (task.spec->files && !is_consistent(*task.spec->files)) return false;
  const std::uint32_t ranks = task.spec->requirements.min_nodes;
  return ranks >= 1 &&
         std::ranges::all_of(task.leases,
                             [ranks](const model::Lease& lease) { return lease.rank < ranks; }) &&
         std::ranges::all_of(task.node_results,
                             [ranks](const model::NodeResult& node_result) {
                               return node_result.result && is_consistent(*node_result.result) &&
                                      node_result.lease.rank < ranks;
                             }) &&
         task.spec->verification.proof.has_value() ==
             (task.spec->verification.mode == model::VerificationMode::proof);
}

bool is_consistent(const model::Set& set) {
  const std::uint64_t ended = std::uint64_t{set.completed} + set.failed + set.cancelled;
  return ended <= set.submitted && set.submitted <= set.spec.tasks;
}

bool needs_newest_version(const model::Task& task) {
  if (task.stretches || task.checks.has_skipped_draw() || task.later_check) return true;
  return task.spec && (task.spec->running_clock || !task.spec->success_codes.is_default() ||
                       !task.spec->lineage->borrowed.empty() || task.spec->lineage->all_completed ||
                       !task.spec->repetition.is_default());
}

/// Few tasks need this encoder, so it stays out of the flattened `append_task`.
[[gnu::noinline]] void append_newest_task(std::string& out, const model::Task& task) {
  append_record<kRecordVersion>(out, task);
}

}  // namespace

[[gnu::flatten, gnu::noinline]] void append_task(std::string& out, const model::Task& task) {
  if (needs_newest_version(task)) return append_newest_task(out, task);
  append_record(out, task);
}

std::string encode(const model::Task& task) {
  std::string bytes;
  append_task(bytes, task);
  return bytes;
}

std::string encode(const model::Set& set) {
  const bool needs_newest = set.never_submitted > 0 || set.repairing > 0 || set.results_changed > 0;
  return needs_newest ? encode_record<kRecordVersion>(set) : encode_record(set);
}
std::string encode(const model::Node& node) {
  const bool needs_newest = node.confirmed_stretches > 0 || node.served_offences > 0;
  return needs_newest ? encode_record<kRecordVersion>(node) : encode_record(node);
}
std::string encode(const Token& token) { return encode_record(token); }
std::string encode(const Module& module) { return encode_record(module); }
std::string encode(const Blob& blob) { return encode_record(blob); }
std::string encode(const Circuit& circuit) {
  return circuit.hash_to_field ? encode_record<kRecordVersion>(circuit) : encode_record(circuit);
}
std::string encode(const IdempotencyRecord& record) { return encode_record(record); }
std::string encode(const ContentRecord& record) { return encode_record(record); }
std::string encode(const EndedCounts& counts) { return encode_record(counts); }
[[gnu::flatten]] std::string encode(const Events& events) { return encode_record(events); }

Result<model::Node> decode_node(std::string_view bytes) {
  return decode_record<model::Node>(bytes, "node");
}
Result<model::Task> decode_task(std::string_view bytes) {
  Result<model::Task> task = decode_record<model::Task>(bytes, "task");
  if (task && !is_consistent(*task)) return fail(Code::corrupt, "a stored task is damaged");
  return task;
}
Result<model::Set> decode_set(std::string_view bytes) {
  Result<model::Set> set = decode_record<model::Set>(bytes, "set");
  if (set && !is_consistent(*set)) return fail(Code::corrupt, "a stored set is damaged");
  return set;
}
Result<Token> decode_token(std::string_view bytes) { return decode_record<Token>(bytes, "token"); }
Result<Module> decode_module(std::string_view bytes) {
  return decode_record<Module>(bytes, "module");
}
Result<Blob> decode_blob(std::string_view bytes) { return decode_record<Blob>(bytes, "blob"); }
Result<Circuit> decode_circuit(std::string_view bytes) {
  return decode_record<Circuit>(bytes, "circuit");
}
Result<IdempotencyRecord> decode_idempotency_record(std::string_view bytes) {
  return decode_record<IdempotencyRecord>(bytes, "response");
}
Result<ContentRecord> decode_content(std::string_view bytes) {
  return decode_record<ContentRecord>(bytes, "content record");
}
Result<EndedCounts> decode_counts(std::string_view bytes) {
  return decode_record<EndedCounts>(bytes, "counter");
}
Result<Events> decode_events(std::string_view bytes) {
  return decode_record<Events>(bytes, "list of events");
}

}  // namespace vcp::server
