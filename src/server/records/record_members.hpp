// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "codec.hpp"
#include "records.hpp"
#include "records/training/records.hpp"
#include "vcp/base/description.hpp"

/// The members of stored records, in their order on disk. Records that also appear in the API are
/// described next to their definitions instead.
namespace vcp::server {

template <class Visitor>
void describe(Visitor& visit, Is<model::SafetyPolicy> auto& r) {
  visit(r.max_temperature_c, r.max_latency_ms, r.max_consecutive_errors);
  visit(r.has_explicit_latency, {.since = 2});
}

template <class Visitor>
void describe(Visitor& visit, Is<model::Registration> auto& r) {
  visit(r.id, r.owner, r.region, r.type, r.capabilities, r.slots, r.threads, r.labels,
        r.safety_policy);
  visit(r.engine, {.since = 2});
  visit(r.joined_with, {.since = 2});
  visit(r.features, {.since = 2});
  visit(r.invited_with, {.since = 6});
  visit(r.ephemeral, {.since = 6});
  visit(r.host, {.since = 6});
  visit(r.life_sec, {.since = 6});
}

template <class Visitor>
void describe(Visitor& visit, Is<model::Node> auto& r) {
  visit(r.registration, r.registered_at, r.last_seen, r.draining, r.safe_mode, r.consecutive_errors,
        r.completed, r.failed, r.disputed, r.valid_in_a_row);
  visit(r.offline, {.since = 2});
  visit(r.redeclared_at, {.since = 5});
  visit(r.doubted, {.since = 5});
  visit(r.shared_offences, {.since = 6});
  visit(r.caught_at, {.since = 6});
  visit(r.credit, {.since = 6});
  visit(r.ends_at, {.since = 6});
  visit(r.confirmed_stretches, {.since = 7});
  visit(r.served_offences, {.since = 8});
}

template <class Visitor>
void describe(Visitor& visit, Is<model::Holder> auto& r) {
  visit(r.registered_at, r.owner, r.joined_with, r.host, r.engine);
}

template <class Visitor>
void describe(Visitor& visit, Is<model::TimeNeed> auto& r) {
  visit(r.seconds, r.parties);
}

template <class Visitor>
void describe(Visitor& visit, Is<model::Lease> auto& r) {
  visit(r.node, r.epoch, r.rank, r.granted_at, r.trusted);
  visit(r.copy, {.since = 5});
  visit(r.spare, {.since = 5});
  visit(r.screened, {.since = 6});
  visit(r.audit, {.since = 6});
  visit(r.holder, {.since = 6});
}

template <class Visitor>
void describe(Visitor& visit, Is<model::EndedLease> auto& r) {
  visit(r.lease, r.ended_at, r.outcome, r.detail);
}

template <class Visitor>
void describe(Visitor& visit, Is<model::AttemptLog> auto& r) {
  visit(r.epoch, r.text, r.cut, r.is_partial, r.hit_limit, r.hit_quota);
}

template <class Visitor>
void describe(Visitor& visit, Is<model::TaskHistory> auto& r) {
  visit(r.leases, r.logs, r.counted_bytes);
}

template <class Visitor>
void describe(Visitor& visit, Is<model::Evidence> auto& r) {
  visit(r.id, r.document);
}

template <class Visitor>
void describe(Visitor& visit, Is<model::WrittenFiles> auto& r) {
  visit(r.files, r.sha256);
}

template <class Visitor>
void describe(Visitor& visit, Is<model::TaskResult> auto& r) {
  visit(r.output, r.output_sha256, r.log, r.log_truncated, r.exit_code, r.gas_used,
        r.execution_time_ms, r.proof);
  visit(r.written, {.since = 3});
  visit(r.segment, {.since = 4});
  visit(r.log_cut, {.since = 5});
  visit(r.claim, {.since = 6});
}

template <class Visitor>
void describe(Visitor& visit, Is<model::Rules> auto& r) {
  visit(r.version, r.has_other_nans);
}

template <class Visitor>
void describe(Visitor& visit, Is<model::NodeResult> auto& r) {
  visit(r.lease, r.outcome, r.detail, r.result, r.judgement);
  visit(r.only_confirms, {.since = 5});
  visit(r.rules, {.since = 5});
  visit(r.on_probation, {.since = 6});
  visit(r.reported_at, {.since = 6});
}

template <class Visitor>
void describe(Visitor& visit, Is<model::CoordinatorRun> auto& r) {
  visit(r.rank, r.outcome, r.result, r.rules);
}

template <class Visitor>
void describe(Visitor& visit, Is<model::Reused> auto& r) {
  visit(r.task, r.receipt, r.engine);
  visit(r.seed, {.since = 3});
}

template <class Visitor>
void describe(Visitor& visit, Is<model::Task> auto& r) {
  auto [rerun_due, confirmed_by_rerun, gas_from_rerun, audit, referee_called, skipped_draw] =
      model::CheckState::stored_members(r.checks);
  visit(r.id, r.spec, r.status, r.created_at, r.updated_at, r.not_before, r.started, r.leases,
        r.node_results, r.failures, r.plan, rerun_due, confirmed_by_rerun, r.assembled, r.reason,
        r.detail, r.receipt);
  visit(r.refusals, {.since = 2});
  visit(r.aborted_run, {.since = 2});
  visit(r.reused, {.since = 2});
  visit(r.next, {.since = 4});
  visit(r.coordinator_runs, {.since = 5});
  visit(gas_from_rerun, {.since = 5});
  visit(r.copies, {.since = 5});
  visit(r.transient_losses, {.since = 5});
  visit(audit, {.since = 6});
  visit(referee_called, {.since = 6});
  visit(r.drops, {.since = 6});
  visit(r.history, {.since = 6});
  visit(r.excused_losses, {.since = 6});
  visit(r.time_need, {.since = 6});
  visit(r.stretches, {.since = 6});
  visit(skipped_draw, {.since = 7});
  visit(r.later_check, {.since = 9});
}

template <class Visitor>
void describe(Visitor& visit, Is<model::Set> auto& r) {
  visit(r.id, r.spec, r.created_at, r.updated_at, r.given_up, r.submitted, r.completed, r.failed,
        r.cancelled, r.busy_since, r.ended_before_busy);
  visit(r.copies_started, {.since = 5});
  visit(r.copies_won, {.since = 5});
  visit(r.never_submitted, {.since = 7});
  visit(r.repairing, {.since = 8});
  visit(r.results_changed, {.since = 8});
}

template <class Visitor>
void describe(Visitor& visit, Is<Module> auto& r) {
  visit(r.digest, r.owner, r.size, r.description, r.created_at);
  visit(r.name, {.since = 3});
  visit(r.file_name, {.since = 6});
}

template <class Visitor>
void describe(Visitor& visit, Is<StoredResponse> auto& r) {
  visit(r.status, r.body, r.subject);
}

template <class Visitor>
void describe(Visitor& visit, Is<IdempotencyRecord> auto& r) {
  visit(r.request, r.expires_at, r.response);
}

template <class Visitor>
void describe(Visitor& visit, Is<ContentRecord> auto& r) {
  visit(r.size, r.references);
}

template <class Visitor>
void describe(Visitor& visit, Is<EndedCounts> auto& r) {
  visit(r.completed, r.failed, r.cancelled, r.forgotten);
}

template <class Visitor>
void describe(Visitor& visit, Is<Event::OfTask> auto& r) {
  visit(r.task, r.status, r.owner);
}

template <class Visitor>
void describe(Visitor& visit, Is<Event::OfNode> auto& r) {
  visit(r.node, r.status);
}

template <class Visitor>
void describe(Visitor& visit, Is<Event::OfRound> auto& r) {
  visit(r.job, r.round, r.state, r.owner, r.metrics);
}

template <class Visitor>
void describe(Visitor& visit, Is<Event::OfProbation> auto& r) {
  visit(r.node, r.offences, r.probation_left, r.shared_with);
}

template <class Visitor>
void describe(Visitor& visit, Is<Event> auto& r) {
  visit(r.at, r.subject);
}

template <class Visitor>
void describe(Visitor& visit, Is<FlJob> auto& r) {
  visit(r.id, r.owner, r.terms, r.created_at, r.updated_at, r.state, r.reason, r.round, r.opened_at,
        r.closes_at, r.extended, r.clip, r.models, r.optimizer, r.trainings);
  visit(r.receipts, {.since = 5});
  visit(r.secure, {.since = 5});
  visit(r.warnings, {.since = 6});
  visit(r.record_epsilon, {.since = 6});
  visit(r.choice, {.since = 6});
  visit(r.attended_at, {.since = 6});
}

template <class Visitor>
void describe(Visitor& visit, Is<FlUpdate> auto& r) {
  visit(r.client, r.round, r.file, r.num_samples, r.kind, r.norm, r.metrics, r.counted_in);
}

template <class Visitor>
void describe(Visitor& visit, Is<FlRound::Member> auto& r) {
  visit(r.client, r.num_samples, r.norm);
  visit(r.metrics, {.since = 5});
}

template <class Visitor>
void describe(Visitor& visit, Is<FlRound> auto& r) {
  visit(r.round, r.opened_at, r.closed_at, r.count, r.clients, r.metrics);
  visit(r.secure, {.since = 5});
  visit(r.record_epsilon, {.since = 6});
  visit(r.metric_clients, {.since = 6});
}

}  // namespace vcp::server
