// SPDX-License-Identifier: Apache-2.0
#include "coordinator.hpp"

#include "idempotency_store.hpp"
#include "single_writer.hpp"

namespace vcp::server {

// --- Writing

void Coordinator::enqueue(std::unique_ptr<Envelope> envelope) {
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
  writer_.queue().push(std::move(step));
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
    self.writer_.queue().push(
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
    auto known = responses_.find(*key, transaction.now);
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
  if (key) responses_.claim(*key, transaction.commit);
  cycle.after_placement.push_back({std::move(*render), key, outcome->response});
}

// --- Waiting

Async<Result<>> Coordinator::durable(std::uint64_t commit) {
  if (writer_.gate().passed(commit)) co_return Result<>{};
  auto start = [this, commit](auto resume) mutable {
    std::vector<DurableGate::Resume> resumes;
    resumes.emplace_back(
        [resume = std::move(resume)](const Result<>& durable) mutable { resume(durable); });
    writer_.gate().wait(commit, std::move(resumes));
  };
  co_return co_await suspend<Result<>>(std::move(start));
}

Async<Result<>> Coordinator::durable_now() {
  return suspend<Result<>>([this](auto resume) mutable {
    writer_.gate().wait_for_begun(
        [resume = std::move(resume)](const Result<>& durable) mutable { resume(durable); });
  });
}

// --- Health

Result<> Coordinator::can_write() const {
  if (std::optional<Error> outage = services_.views.store.outage())
    return std::unexpected(std::move(*outage));
  if (const std::optional<Error> failed = failure()) {
    // The detailed error names files, so it appears only in the log.
    return fail(failed->code, failed->code == Code::no_space
                                  ? "the store cannot be written: the disk is full"
                                  : "the store cannot be written");
  }
  return services_.contents.has_room(Contents::kMinFreeBytes);
}

std::optional<Error> Coordinator::failure() const { return writer_.gate().failure(); }
std::size_t Coordinator::queued_commands() const { return writer_.queue().size(); }
std::size_t Coordinator::queued_commits() const { return writer_.committer().queued(); }

}  // namespace vcp::server
