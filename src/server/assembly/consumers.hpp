// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>

#include "attempts/on_commit.hpp"
#include "checkpoints/on_commit.hpp"
#include "checkpoints/state_keeper.hpp"
#include "checks/later_checks.hpp"
#include "content/bucket/keeper.hpp"
#include "content/on_commit.hpp"
#include "engine/idempotency_store.hpp"
#include "engine/single_writer.hpp"
#include "events/on_commit.hpp"
#include "nodes/departures.hpp"
#include "nodes/offences.hpp"
#include "nodes/on_commit.hpp"
#include "options.hpp"
#include "publishing.hpp"
#include "receipts/on_commit.hpp"
#include "retention/retention.hpp"
#include "retries/on_commit.hpp"
#include "tasks/dependencies.hpp"
#include "tasks/statistics.hpp"
#include "tasks/verification.hpp"
#include "tasks/watches.hpp"
#include "training/on_commit.hpp"
#include "webhooks/on_commit.hpp"

namespace vcp::server {

/// All consumers of a commit's changes, and the order in which the writer calls them.
///
/// Some consumers move data out of what they all share, so no later consumer may read it:
///
/// - `events` takes the node ids in `Changes::transitions`, and `Transaction::announced`.
/// - `views` takes the tokens, invitations, modules, blobs and circuits of the RecoveredState.
/// - `polls` takes the offers in `Changes::polls`.
/// - `content` takes `Transaction::unreferenced`.
struct Consumers {
  Consumers(Services& services, asio::io_context& io, store::Backend& backend, SingleWriter& writer,
            const Options& options)
      : reruns(services.pools, options.pool_threads),
        responses(services, writer.queue(), writer.gate(), options.keep_responses),
        receipts(services.receipts, services.clock),
        states(services, options.keep_states),
        history(services.views.history),
        rounds(services, writer.queue(), options.training),
        webhooks(services, writer.queue(), options.webhooks),
        offences(services.views.offenders, services.clock),
        events(services.views.events, backend),
        views(services, writer.scheduler(), writer.gate()),
        statistics(services.views, writer.scheduler()),
        polls(writer.queue()),
        silent_nodes(writer.queue()),
        watches(services.clock, writer.queue()),
        verifier(services, writer.queue(), reruns,
                 {io, writer.gate(), options.retry_delay, options.retry_timer}, options.rerun),
        checks(services, writer.queue(), reruns, options.rerun),
        dependents(services, writer.queue(),
                   {io, writer.gate(), options.retry_delay, options.retry_timer}),
        retention(services, writer.queue(), writer.gate(), statistics.ended(), options.keep),
        bucket(services, writer.queue(), writer.gate(), options.bucket),
        content(services, backend, writer.gate()) {}

  RerunQueue reruns;

  IdempotencyStore responses;
  ReceiptIssuer receipts;
  AttemptLogs logs;
  CheckpointRecorder checkpoints;
  StateKeeper states;
  RecordWriter records;
  TaskIndexer indexes;
  DepartureRecorder departures;
  HistoryRecorder history;
  FlRounds rounds;
  WebhookDispatcher webhooks;
  OffenceReporter offences;
  EventRecorder events;
  ViewPublisher views;
  RepairRecorder repairs;
  TaskStatistics statistics;
  LeasePolls polls;
  SilentNodes silent_nodes;
  Watches watches;
  TaskVerifier verifier;
  LaterChecks checks;
  DependentTasks dependents;
  Retention retention;
  BucketKeeper bucket;
  ContentAccounting content;

  /// A consumer without a comment could stand anywhere before the last.
  const std::array<Consumer*, 25> in_order = {
      &responses,
      &silent_nodes,
      &rounds,
      // Before the records and the views, because it completes the tasks: a task names its receipt,
      // and a segment names the receipt of the one before. A receipt also names the sandbox of a
      // node that this cycle may be about to remove from the views.
      &receipts,
      // Before the records and the views, because it completes the histories of the tasks.
      &logs,
      // Before the views, from which it learns how long a task's list was.
      &checkpoints,
      // Before the views, so that a task is never seen as ended without its kept state.
      &states,
      &records,
      &indexes,
      // Before the views, which still have the last record of a removed node.
      &departures,
      &history,
      // Before the events, which take what was announced. Before the views, from which it learns
      // whether a set had already ended.
      &webhooks,
      // Before the events, which take what it announces.
      &offences,
      // Before polls and watches, so that an event is visible before its task's waiters resume.
      &events,
      // Before all consumers that read the views, on the writer or on a pool.
      &views,
      // After the views, so that no reader can cache a doubt again that a repair has removed.
      &repairs,
      // After the views, from which it recounts after a rollback. Before retention, which limits
      // the number of ended tasks.
      &statistics,
      // Before the watches, so that idle nodes get their leases first.
      &polls,
      &watches,
      &verifier,
      &checks,
      &dependents,
      &retention,
      &bucket,
      // Last, because it adds the owners' usage to the batch only if the batch is not empty.
      &content,
  };
};

}  // namespace vcp::server
