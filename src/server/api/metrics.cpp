// SPDX-License-Identifier: Apache-2.0
#include "metrics.hpp"

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

#include <map>

#include "vcp/base/system/mutex.hpp"

namespace vcp::rest {

using prometheus::BuildCounter;
using prometheus::BuildGauge;
using prometheus::BuildHistogram;
using prometheus::Counter;
using prometheus::Family;
using prometheus::Gauge;
using prometheus::Histogram;

namespace {

const Histogram::BucketBoundaries kSeconds{1e-5, 3e-5, 1e-4, 3e-4, 1e-3, 3e-3, 0.01,
                                           0.03, 0.1,  0.3,  1,    3,    10,   60};
const Histogram::BucketBoundaries kSizes{1, 3, 10, 30, 100, 300, 1'000, 3'000, 10'000};

std::string_view method_name(http::Method method) {
  switch (method) {
    case http::Method::get:
      return "GET";
    case http::Method::head:
      return "HEAD";
    case http::Method::post:
      return "POST";
    case http::Method::put:
      return "PUT";
    case http::Method::del:
      return "DELETE";
    case http::Method::options:
      return "OPTIONS";
    case http::Method::other:
      return "other";
  }
  return "other";
}

}  // namespace

struct Metrics::State {
  prometheus::Registry registry;

  Family<Counter>& requests = BuildCounter()
                                  .Name("vcp_http_requests_total")
                                  .Help("Requests, by method, route and status")
                                  .Register(registry);
  Family<Histogram>& request_seconds = BuildHistogram()
                                           .Name("vcp_http_request_seconds")
                                           .Help("Time from a request's last byte to its response")
                                           .Register(registry);
  Histogram& commit_seconds = BuildHistogram()
                                  .Name("vcp_commit_seconds")
                                  .Help("Duration of synced writes")
                                  .Register(registry)
                                  .Add({}, kSeconds);
  Histogram& commit_batches = BuildHistogram()
                                  .Name("vcp_commit_batches")
                                  .Help("Batches per synced write")
                                  .Register(registry)
                                  .Add({}, kSizes);
  Histogram& commit_writes = BuildHistogram()
                                 .Name("vcp_commit_writes")
                                 .Help("Records per synced write")
                                 .Register(registry)
                                 .Add({}, kSizes);
  Family<Histogram>& copy_seconds =
      BuildHistogram()
          .Name("vcp_copy_out_seconds")
          .Help("Time to copy records for a list, including the wait for the lock")
          .Register(registry);
  Family<Histogram>& copy_records = BuildHistogram()
                                        .Name("vcp_copy_out_records")
                                        .Help("Records copied for a list")
                                        .Register(registry);
  Family<Counter>& copy_bytes = BuildCounter()
                                    .Name("vcp_copy_out_bytes_total")
                                    .Help("Bytes copied for lists")
                                    .Register(registry);
  struct Copies {
    Histogram& seconds;
    Histogram& records;
    Counter& bytes;
  };
  Copies node_copies = copies("nodes");
  Copies task_copies = copies("tasks");
  Family<Gauge>& tasks = BuildGauge().Name("vcp_tasks").Help("Tasks by state").Register(registry);
  Family<Counter>& failures VCP_GUARDED_BY(carrying) =
      BuildCounter()
          .Name("vcp_task_failures_total")
          .Help("Tasks that have failed since startup, by reason")
          .Register(registry);
  Family<Gauge>& nodes = BuildGauge().Name("vcp_nodes").Help("Nodes by status").Register(registry);
  Gauge& on_probation = BuildGauge()
                            .Name("vcp_nodes_on_probation")
                            .Help("Nodes whose results count only if they are confirmed")
                            .Register(registry)
                            .Add({});
  Family<Gauge>& queued =
      BuildGauge().Name("vcp_queue_depth").Help("Queue lengths").Register(registry);
  Family<Gauge>& fl_jobs =
      BuildGauge().Name("vcp_fl_jobs").Help("Federated learning jobs by state").Register(registry);
  Counter& fl_updates VCP_GUARDED_BY(carrying) = BuildCounter()
                                                     .Name("vcp_fl_updates_accepted_total")
                                                     .Help("Accepted updates")
                                                     .Register(registry)
                                                     .Add({});
  Counter& fl_rounds VCP_GUARDED_BY(carrying) = BuildCounter()
                                                    .Name("vcp_fl_rounds_closed_total")
                                                    .Help("Rounds that produced a model")
                                                    .Register(registry)
                                                    .Add({});
  Gauge& connections =
      BuildGauge().Name("vcp_http_connections").Help("Open connections").Register(registry).Add({});

  Family<Counter>& trust VCP_GUARDED_BY(carrying) =
      BuildCounter()
          .Name("vcp_answers_judged_total")
          .Help("Verification of results since startup, by event")
          .Register(registry);
  Counter& checkpoints VCP_GUARDED_BY(carrying) =
      BuildCounter()
          .Name("vcp_task_checkpoints_verified_total")
          .Help("Checkpoints of tasks that passed their verification")
          .Register(registry)
          .Add({});
  Counter& referee_gas VCP_GUARDED_BY(carrying) =
      BuildCounter()
          .Name("vcp_referee_gas_total")
          .Help("Gas that the coordinator ran itself to check tasks with checkpoints")
          .Register(registry)
          .Add({});
  Gauge& log_leaves = BuildGauge()
                          .Name("vcp_log_leaves")
                          .Help("Receipts in the published log")
                          .Register(registry)
                          .Add({});
  Family<Gauge>& witness_up =
      BuildGauge()
          .Name("vcp_witness_up")
          .Help("Whether the witness cosigned the last checkpoint that it was sent")
          .Register(registry);
  Family<Gauge>& witness_alarm =
      BuildGauge()
          .Name("vcp_witness_alarm")
          .Help("Whether the witness has reported a larger or different tree since startup")
          .Register(registry);
  Family<Gauge>& witness_forgot =
      BuildGauge()
          .Name("vcp_witness_forgot")
          .Help("Whether the witness has reported a smaller tree than it cosigned, since startup")
          .Register(registry);
  Family<Gauge>& witness_leaves =
      BuildGauge()
          .Name("vcp_witness_cosigned_leaves")
          .Help("Receipts in the last checkpoint that the witness cosigned")
          .Register(registry);
  Gauge& event_streams = BuildGauge()
                             .Name("vcp_event_streams")
                             .Help("Clients following events")
                             .Register(registry)
                             .Add({});
  Counter& dropped_event_streams VCP_GUARDED_BY(carrying) =
      BuildCounter()
          .Name("vcp_event_streams_dropped_total")
          .Help("Event streams dropped because the client was too slow")
          .Register(registry)
          .Add({});

  Family<Counter>& proofs = BuildCounter()
                                .Name("vcp_proofs_verified_total")
                                .Help("Verified proofs, by outcome")
                                .Register(registry);
  Counter& valid_proofs = proofs.Add({{"outcome", "valid"}});
  Counter& invalid_proofs = proofs.Add({{"outcome", "invalid"}});
  Histogram& proof_seconds = BuildHistogram()
                                 .Name("vcp_proof_verification_seconds")
                                 .Help("Time to verify one proof, or one chunk of a batch")
                                 .Register(registry)
                                 .Add({}, kSeconds);

  // Serializes the updates of counters that mirror totals kept elsewhere.
  Mutex carrying;

  // The metrics for one route and status, cached to avoid building label maps for each request.
  struct Series {
    Counter* count;
    Histogram* seconds;
  };
  SharedMutex mutex;
  std::map<std::pair<const http::Route*, unsigned>, Series> series VCP_GUARDED_BY(mutex);

  Series& find(const http::Observation& request) {
    const std::pair key{request.route, request.status};
    {
      const SharedLock lock(mutex);
      const auto found = series.find(key);
      if (found != series.end()) return found->second;
    }
    const std::string route = request.route ? std::string(request.route->pattern) : "none";
    const std::string method(request.route ? method_name(request.route->method) : "other");
    const MutexLock lock(mutex);
    Counter& count = requests.Add(
        {{"route", route}, {"method", method}, {"status", std::to_string(request.status)}});
    Histogram& seconds = request_seconds.Add({{"route", route}, {"method", method}}, kSeconds);
    return series.try_emplace(key, Series{&count, &seconds}).first->second;
  }

  Copies copies(const std::string& kind) {
    return {copy_seconds.Add({{"kind", kind}}, kSeconds),
            copy_records.Add({{"kind", kind}}, kSizes), copy_bytes.Add({{"kind", kind}})};
  }
};

namespace {

void carry(Counter& counter, double count) {
  if (count > counter.Value()) counter.Increment(count - counter.Value());
}

/// Gives every reason a series from the start, or Prometheus would miss its first increase.
void carry_failures(Family<Counter>& family, const server::TaskStatistics& statistics) {
  for (std::size_t i = 0; i < names_of(RunStatus{}).size(); ++i) {
    const auto reason = static_cast<RunStatus>(i);
    if (reason == RunStatus::ok || reason == RunStatus::cancelled || reason == RunStatus::paused) {
      continue;
    }
    carry(family.Add({{"reason", std::string(to_string(reason))}}),
          static_cast<double>(statistics.failures(reason)));
  }
}

}  // namespace

Metrics::Metrics(std::string_view version) : state_(std::make_unique<State>()) {
  BuildGauge()
      .Name("vcp_build_info")
      .Help("Always 1; the labels identify the build")
      .Register(state_->registry)
      .Add({{"version", std::string(version)}, {"compiler", __VERSION__}})
      .Set(1);
}

Metrics::~Metrics() = default;

void Metrics::observe(const http::Observation& request) {
  const State::Series& series = state_->find(request);
  series.count->Increment();
  series.seconds->Observe(request.seconds);
}

server::Observer Metrics::observer() {
  return {.committed =
              [this](const store::Committer::Sample& sample) {
                state_->commit_seconds.Observe(sample.seconds);
                state_->commit_batches.Observe(static_cast<double>(sample.batches));
                state_->commit_writes.Observe(static_cast<double>(sample.writes));
              },
          .copied_out =
              [this](const server::CopyOut& copy) {
                State::Copies& of =
                    copy.kind == "nodes" ? state_->node_copies : state_->task_copies;
                of.seconds.Observe(copy.seconds);
                of.records.Observe(static_cast<double>(copy.records));
                of.bytes.Increment(static_cast<double>(copy.bytes));
              },
          .verified_proofs =
              [this](std::size_t valid, std::size_t invalid, double seconds) {
                state_->valid_proofs.Increment(static_cast<double>(valid));
                state_->invalid_proofs.Increment(static_cast<double>(invalid));
                state_->proof_seconds.Observe(seconds);
              }};
}

std::string Metrics::render(const server::Assembly& parts, std::size_t connections,
                            std::span<const WitnessStatus> witnesses) const {
  const server::Statistics now = parts.consumers.statistics.read();
  const auto set = [](Family<Gauge>& family, const char* label, std::string_view value,
                      double number) { family.Add({{label, std::string(value)}}).Set(number); };
  set(state_->tasks, "state", "pending", static_cast<double>(now.active.pending));
  set(state_->tasks, "state", "running", static_cast<double>(now.active.running));
  set(state_->tasks, "state", "verifying", static_cast<double>(now.active.verifying));
  set(state_->tasks, "state", "completed", static_cast<double>(now.ended.completed));
  set(state_->tasks, "state", "failed", static_cast<double>(now.ended.failed));
  set(state_->tasks, "state", "cancelled", static_cast<double>(now.ended.cancelled));

  using model::NodeStatus;
  for (const NodeStatus status :
       {NodeStatus::online, NodeStatus::safe_mode, NodeStatus::draining, NodeStatus::offline}) {
    set(state_->nodes, "status", to_string(status),
        static_cast<double>(now.active.nodes[static_cast<std::size_t>(status)]));
  }
  state_->on_probation.Set(static_cast<double>(now.active.on_probation));
  set(state_->queued, "queue", "commands",
      static_cast<double>(parts.coordinator.queued_commands()));
  set(state_->queued, "queue", "commits", static_cast<double>(parts.coordinator.queued_commits()));
  set(state_->queued, "queue", "pool", static_cast<double>(parts.services.pools.quick.load()));
  const MutexLock one_at_a_time(state_->carrying);
  const scheduler::TrustCounts& trust = now.active.trust;
  for (const auto& [event, count] :
       {std::pair("confirmed", trust.confirmed), std::pair("disputed", trust.disputed),
        std::pair("rechecked", trust.rechecked), std::pair("spot_check", trust.spot_checks),
        std::pair("accepted_adaptively", trust.accepted_adaptively),
        std::pair("audit_by_coordinator", trust.audits_by_coordinator),
        std::pair("audit_by_node", trust.audits_by_nodes), std::pair("redraw", trust.redraws)}) {
    carry(state_->trust.Add({{"event", event}}), static_cast<double>(count));
  }
  carry_failures(state_->failures, parts.consumers.statistics);
  carry(state_->checkpoints, static_cast<double>(parts.consumers.checkpoints.verified()));
  carry(state_->referee_gas, static_cast<double>(parts.consumers.verifier.refereed_gas()));
  state_->log_leaves.Set(static_cast<double>(parts.services.receipts.published()->tree.size()));
  for (const WitnessStatus& witness : witnesses) {
    set(state_->witness_up, "witness", witness.name, witness.up ? 1 : 0);
    set(state_->witness_alarm, "witness", witness.name, witness.alarm ? 1 : 0);
    set(state_->witness_forgot, "witness", witness.name, witness.forgot ? 1 : 0);
    set(state_->witness_leaves, "witness", witness.name,
        static_cast<double>(witness.cosigned_leaves));
  }
  const server::EventLog& events = parts.services.views.events;
  state_->event_streams.Set(static_cast<double>(events.subscriptions()));
  carry(state_->dropped_event_streams, static_cast<double>(events.dropped_readers()));
  const server::FlJobs::Statistics fl = parts.services.views.fl_jobs.statistics();
  using server::FlState;
  for (const FlState state :
       {FlState::waiting, FlState::running, FlState::paused, FlState::completed}) {
    const auto found = fl.jobs.find(state);
    set(state_->fl_jobs, "state", to_string(state),
        found == fl.jobs.end() ? 0 : static_cast<double>(found->second));
  }
  carry(state_->fl_updates, static_cast<double>(fl.updates_accepted));
  carry(state_->fl_rounds, static_cast<double>(fl.rounds_closed));
  state_->connections.Set(static_cast<double>(connections));
  return prometheus::TextSerializer().Serialize(state_->registry.Collect());
}

}  // namespace vcp::rest
