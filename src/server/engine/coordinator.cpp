// SPDX-License-Identifier: Apache-2.0
#include "coordinator.hpp"

#include "assembly/consumers.hpp"
#include "backup/restored.hpp"
#include "single_writer.hpp"
#include "state/training/jobs.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

using model::TaskPtr;

namespace {

/// The disk counts as full if it has less free space than this in addition to its reserve.
constexpr std::uint64_t kMinFreeBytes = 2 << 20;

}  // namespace

// --- Lifecycle

Coordinator::Coordinator(asio::io_context& io, store::Backend& backend, store::ContentStore& files,
                         const Clock& clock, Random& random, Options options, Observer observer)
    : backend_(backend),
      disk_reserve_bytes_(options.disk_reserve_bytes),
      services_{
          .clock = clock,
          .random = random,
          .pools = {.quick = Pool(io, options.stepped ? 0 : options.pool_threads,
                                  options.max_pool_queue),
                    .slow = Pool(io, options.stepped ? 0 : 1, options.max_pool_queue),
                    .reruns = Pool(io, options.stepped ? 0 : options.pool_threads,
                                   options.max_pool_queue)},
          .views = {.store = backend,
                    .settings = options.mesh,
                    .nodes = NodeRegistry(observer.copied_out),
                    .tasks = TaskStore(backend, options.keep_ended_in_memory, observer.copied_out),
                    .events = EventLog(options.keep_events),
                    .history = History(clock.now())},
          .contents = Contents(files, backend,
                               [this](const Digest& digest) { services_.remove_later(digest); }),
          .live_logs = LiveLogs(clock),
          .receipts = ReceiptLog(backend, random, options.receipts),
          .proofs = ProofVerifier(files, std::move(options.receipt_verifiers), random,
                                  std::move(observer.verified_proofs))} {}

Coordinator::~Coordinator() { services_.pools.stop(); }

Result<std::unique_ptr<Coordinator>> Coordinator::open(asio::io_context& io,
                                                       store::Backend& backend,
                                                       store::ContentStore& files,
                                                       const Clock& clock, Random& random,
                                                       Options options, Observer observer) {
  VCP_TRY(adopt_copy(backend, clock.now()));
  VCP_TRY_ASSIGN(const auto last_commit, store::last_commit(backend));
  std::unique_ptr<Coordinator> coordinator(
      new Coordinator(io, backend, files, clock, random, options, observer));
  coordinator->writer_ = std::make_unique<SingleWriter>(coordinator->services_, io, backend,
                                                        options, observer, last_commit);
  coordinator->consumers_ = std::make_unique<Consumers>(coordinator->services_, io, backend,
                                                        *coordinator->writer_, options);
  VCP_TRY(coordinator->writer_->load(coordinator->consumers_->in_order));
  const Result<> swept = coordinator->services_.contents.remove_all_unused();
  // If the database cannot list its content now, unused content is removed at the next start.
  if (!swept && swept.error().code != Code::unavailable && swept.error().code != Code::no_space) {
    return std::unexpected(swept.error());
  }
  coordinator->writer_->start();
  return coordinator;
}

void Coordinator::close() {
  backend_.prepare_to_stop();
  writer_->close();
  services_.live_logs.close();
}

// --- Writing

void Coordinator::enqueue(std::unique_ptr<Envelope> envelope) {
  const bool is_internal = envelope->is_internal;
  Step step = [envelope = std::move(envelope)](Result<CommitCycle*> cycle) mutable {
    if (!cycle) {
      envelope->refuse(cycle.error());
      return envelope->resume();
    }
    Transaction& transaction = (*cycle)->transaction;
    if (const Result<> valid = transaction.check_token(envelope->token); valid) {
      envelope->run(transaction);
    } else {
      envelope->refuse(valid.error());
    }
    (*cycle)->when_durable.emplace_back([envelope = std::move(envelope)](const Result<>& durable) {
      if (!durable) envelope->refuse(durable.error());
      envelope->resume();
    });
  };
  if (is_internal) return writer_->queue().push_internal(std::move(step));
  writer_->queue().push(std::move(step));
}

struct Coordinator::Creations {
  std::vector<Creation> all;
  std::function<void()> started;
};

template <class T, class Outcome, class Asked>
Async<T> Coordinator::decided(Asked&& asked) {
  // Bundle the state in one object, so that the callbacks are small enough to avoid allocation.
  struct Job {
    Coordinator& coordinator;
    Asked asked;
    Outcome outcome = {};
  };
  auto job = std::make_unique<Job>(*this, std::forward<Asked>(asked));
  return suspend<T>([job = std::move(job)](auto resume) mutable {
    Coordinator& self = job->coordinator;
    self.writer_->queue().push(
        [job = std::move(job), resume = std::move(resume)](Result<CommitCycle*> cycle) mutable {
          if (!cycle) return resume(std::unexpected(cycle.error()));
          job->coordinator.decide(**cycle, job->asked, job->outcome);
          (*cycle)->when_durable.emplace_back(
              [job = std::move(job), resume = std::move(resume)](const Result<>& durable) mutable {
                if (durable) return resume(std::move(job->outcome));
                resume(std::unexpected(durable.error()));
              });
        });
  });
}

Async<Result<Created>> Coordinator::create(Creation&& creation) {
  return decided<Result<Created>, Result<Created>>(std::move(creation));
}

Async<Result<std::vector<Result<Created>>>> Coordinator::create_all(std::vector<Creation> creations,
                                                                    std::function<void()> started) {
  using Outcomes = std::vector<Result<Created>>;
  return decided<Result<Outcomes>, Outcomes>(Creations{std::move(creations), std::move(started)});
}

void Coordinator::decide(CommitCycle& cycle, Creations& creations,
                         std::vector<Result<Created>>& outcomes) {
  creations.started();
  outcomes.resize(creations.all.size());
  for (std::size_t i = 0; i < outcomes.size(); ++i) decide(cycle, creations.all[i], outcomes[i]);
}

void Coordinator::decide(CommitCycle& cycle, Creation& creation, Result<Created>& outcome) {
  Transaction& transaction = cycle.transaction;
  const std::optional<IdempotencyKey>& key = creation.idempotency_key_;
  if (const Result<> valid = transaction.check_token(creation.token_); !valid) {
    outcome = std::unexpected(valid.error());
    return;
  }
  if (key) {
    auto known = consumers_->responses.find(*key, transaction.now);
    if (!known) {
      outcome = std::unexpected(known.error());
      return;
    }
    if (*known && (!creation.replay_ || creation.replay_(transaction, key->owner, **known))) {
      outcome = Created{.response = std::move((*known)->response), .replayed = true};
      return;
    }
  }
  auto render = creation.run_(transaction);
  if (!render) {
    outcome = std::unexpected(render.error());
    return;
  }
  if (key) consumers_->responses.claim(*key, transaction.commit);
  cycle.after_placement.push_back({std::move(*render), key, outcome->response});
}

// --- Waiting

Async<Result<std::vector<scheduler::Offer>>> Coordinator::lease(NodeId node, std::uint32_t max,
                                                                Duration wait) {
  using Offers = Result<std::vector<scheduler::Offer>>;
  return suspend<Offers>([this, node = std::move(node), max, wait](auto resume) mutable {
    writer_->queue().push([this, node = std::move(node), max, wait,
                           resume = std::move(resume)](Result<CommitCycle*> cycle) mutable {
      if (!cycle) return resume(std::unexpected(cycle.error()));
      consumers_->polls.open(**cycle, node, max, wait, std::move(resume));
    });
  });
}

void Coordinator::end_polls_of(NodeId node) {
  writer_->queue().push_internal([node = std::move(node)](Result<CommitCycle*> cycle) {
    if (cycle) (*cycle)->transaction.scheduler.end_polls(node);
  });
}

Async<Result<TaskPtr>> Coordinator::ended(TaskId id, Duration wait) {
  return suspend<Result<TaskPtr>>([this, id, wait](auto resume) mutable {
    writer_->queue().push(
        [this, id, wait, resume = std::move(resume)](Result<CommitCycle*> cycle) mutable {
          if (!cycle) return resume(std::unexpected(cycle.error()));
          consumers_->watches.add(**cycle, id, wait, std::move(resume));
        });
  });
}

Async<Result<model::SetPtr>> Coordinator::ended(model::SetId id, Duration wait) {
  return suspend<Result<model::SetPtr>>([this, id, wait](auto resume) mutable {
    writer_->queue().push(
        [this, id, wait, resume = std::move(resume)](Result<CommitCycle*> cycle) mutable {
          if (!cycle) return resume(std::unexpected(cycle.error()));
          consumers_->watches.add(**cycle, id, wait, std::move(resume));
        });
  });
}

Async<Result<>> Coordinator::durable(std::uint64_t commit) {
  if (writer_->gate().passed(commit)) co_return Result<>{};
  auto start = [this, commit](auto resume) mutable {
    std::vector<DurableGate::Resume> resumes;
    resumes.emplace_back(
        [resume = std::move(resume)](const Result<>& durable) mutable { resume(durable); });
    writer_->gate().wait(commit, std::move(resumes));
  };
  co_return co_await suspend<Result<>>(std::move(start));
}

Async<Result<>> Coordinator::durable_now() {
  return suspend<Result<>>([this](auto resume) mutable {
    writer_->gate().wait_for_begun(
        [resume = std::move(resume)](const Result<>& durable) mutable { resume(durable); });
  });
}

// --- Stepping

void Coordinator::Steps::commit() { coordinator_.writer_->committer().step(); }
bool Coordinator::Steps::work() { return coordinator_.services_.pools.step(); }
std::optional<Time> Coordinator::Steps::wakes_at() const {
  return coordinator_.writer_->wakes_at();
}
void Coordinator::Steps::wake() { coordinator_.writer_->queue().wake(); }

void Coordinator::attach(FlJobs& jobs) {
  services_.fl_jobs = &jobs;
  writer_->on_clock_set(
      [&jobs](Transaction& transaction, Duration by) { jobs.follow_clock(transaction, by); });
}

// --- Reading

Result<> Coordinator::has_room(std::uint64_t bytes) const {
  const auto disk = services_.contents.disk();
  if (!disk) return {};
  const std::uint64_t reserve = std::min<std::uint64_t>(disk_reserve_bytes_, disk->capacity / 20);
  const std::uint64_t room = disk->available - std::min<std::uint64_t>(disk->available, reserve);
  if (room >= kMinFreeBytes && is_disk_full_ && is_disk_full_.exchange(false)) {
    spdlog::info("disk space is available again: {} bytes are free", disk->available);
  }
  if (disk->available >= reserve && room >= bytes) return {};
  std::string message = "the disk is full: " + std::to_string(disk->available) +
                        " bytes are free, and " + std::to_string(reserve) +
                        " are reserved for results and for freeing space";
  // One request that is too large for the disk does not make it full.
  if (room < kMinFreeBytes && !is_disk_full_.exchange(true)) {
    spdlog::warn("{}; submissions and uploads are refused until there is room", message);
  }
  return fail(Code::no_space, std::move(message));
}

Result<> Coordinator::can_write() const {
  if (std::optional<Error> outage = backend_.outage()) return std::unexpected(std::move(*outage));
  if (const std::optional<Error> failed = failure()) {
    // The detailed error names files, so it appears only in the log.
    return fail(failed->code, failed->code == Code::no_space
                                  ? "the store cannot be written: the disk is full"
                                  : "the store cannot be written");
  }
  return has_room(kMinFreeBytes);
}

Statistics Coordinator::statistics() const { return consumers_->statistics.read(); }
std::optional<Error> Coordinator::failure() const { return writer_->gate().failure(); }
std::size_t Coordinator::queued_commands() const { return writer_->queue().size(); }
std::size_t Coordinator::queued_commits() const { return writer_->committer().queued(); }

}  // namespace vcp::server
