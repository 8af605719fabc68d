// SPDX-License-Identifier: Apache-2.0
#include "job_clients.hpp"

#include <array>
#include <utility>
#include <vector>

#include "model.hpp"
#include "training/commands.hpp"
#include "vcp/base/try.hpp"

namespace vcp::sim {

using server::Assembly;
using server::FlJob;
using server::FlJobView;
using server::FlState;
using server::FlUpdate;

namespace {

using JobList = std::vector<FlJobView>;
using UpdateOutcome = server::Stored<FlUpdate>;

constexpr Duration kJobPatience{3'000};
constexpr std::array kJobClients{"a", "b", "c"};

/// There are few different weights, so that updates and models often share a file.
constexpr std::uint64_t kWeights = 8;

Async<Result<JobList>> list_jobs(Assembly& server) {
  JobList jobs = server.services.views.fl_jobs.list(std::nullopt, {}, {}, SIZE_MAX);
  VCP_CO_TRY(co_await server.coordinator.durable_now());
  co_return jobs;
}

/// Stores a file and keeps it pinned until the command that names it is decided, as the routes do.
template <server::Command C>
Async<server::OutcomeOf<C>> upload(Assembly& server, std::string file, C command) {
  VCP_CO_TRY_ASSIGN(const auto pin, server.services.contents.put(file));
  co_return co_await server.coordinator.send(command);
}

server::FlTerms make_terms(Random& random) {
  constexpr std::array kRules{"fedavg", "fedavgm", "fedbuff"};
  server::FlTerms terms{.name = "job", .rounds = 2 + random.below(4)};
  terms.target_clients = 2 + random.below(2);
  terms.min_clients = 1 + random.below(terms.target_clients);
  terms.round_timeout_ms = 2'000 + random.below(4'000);
  fl::Strategy strategy{.name = kRules[random.below(kRules.size())]};
  if (strategy.name == "fedbuff") {
    strategy.parameters["buffer_size"] = static_cast<double>(terms.target_clients);
  }
  terms.strategy = fl::validate_strategy(std::move(strategy), terms.min_clients).value();
  if (random.below(2) == 0) {
    terms.keep_best = server::FlKeepBest{.metric = "loss", .goal = server::FlGoal::min};
  }
  return terms;
}

}  // namespace

JobClients::JobClients(const Stage& stage, JobPromises& promises, std::function<void()> strike)
    : stage_(stage),
      promises_(promises),
      strike_(std::move(strike)),
      diligence_(0.2 + 0.6 * stage.random.uniform()) {}

template <class T>
void JobClients::call(Network::Request<T> request) {
  request.arrives = [this] {
    if (!calm_ && stage_.chance(0.02)) stage_.schedule.after(Duration(0), strike_);
  };
  stage_.network.call<T>(std::move(request), kJobPatience, [](const Result<T>&) {});
}

/// Sends a request that is answered with the job.
template <class Operation>
void JobClients::change(Operation operation) {
  call<FlJobView>(
      {.operation = std::move(operation), .answered = [this](const Result<FlJobView>& view) {
         if (view) promises_.showed(*view->job);
       }});
}

void JobClients::go_on() {
  stage_.schedule.after(stage_.up_to(2'500), [this] { go_on(); });
  if (calm_ && promises_.unfinished() == 0) return;
  const Network::Request<JobList> request{.operation = list_jobs,
                                          .answered = [this](const Result<JobList>& jobs) {
                                            if (!jobs) return;
                                            for (const FlJobView& view : *jobs)
                                              promises_.showed(*view.job);
                                          }};
  stage_.network.call<JobList>(request, kJobPatience, [this](const Result<JobList>& jobs) {
    if (!jobs) return;
    if (!calm_ && (jobs->empty() || (jobs->size() == 1 && stage_.chance(0.1)))) create();
    for (const FlJobView& view : *jobs) act_on(view);
  });
}

void JobClients::act_on(const FlJobView& view) {
  const FlJob& job = *view.job;
  const auto on_a_whim = [this](double chance) { return !calm_ && stage_.chance(chance); };
  if (on_a_whim(view.closing ? 0.2 : 0.01)) return erase(job.id);
  switch (job.state) {
    case FlState::waiting:
      return set_model(job.id);
    case FlState::running:
      if (on_a_whim(view.closing ? 0.3 : 0.03)) change(sending(server::PauseFlJob{job.id}));
      return train(job);
    case FlState::paused:
      if (!on_a_whim(0.3)) change(sending(server::ResumeFlJob{job.id}));
      return;
    case FlState::completed:
      if (on_a_whim(0.7)) erase(job.id);
      return;
  }
}

void JobClients::create() {
  change(sending(server::CreateFlJob{.owner = kJobOwner, .terms = make_terms(stage_.random)}));
}

void JobClients::set_model(const FlJobId& id) {
  const std::string file = model_file(static_cast<double>(stage_.random.below(kWeights)));
  const server::SetFlModel command{.id = id, .model = {sha256(file), file.size()}, .parameters = 1};
  change([file, command](Assembly& server) { return upload(server, file, command); });
}

void JobClients::train(const FlJob& job) {
  for (const char* client : kJobClients) {
    if (!calm_ && job.round > 1 && stage_.chance(0.1)) send_update(job.id, job.round - 1, client);
    if (!calm_ && job.terms.keep_best && job.round > 1) evaluate(job, client);
    const bool is_repeat = sent_.contains({job.id, job.round, client});
    if (calm_ ? is_repeat : !stage_.chance(is_repeat ? 0.15 : diligence_)) continue;
    stage_.schedule.after(
        stage_.up_to(!calm_ && stage_.chance(0.2) ? 6'000 : 300),
        [this, id = job.id, round = job.round, client] { send_update(id, round, client); });
  }
}

/// A client that trains again usually gets the same result.
void JobClients::send_update(const FlJobId& id, std::uint64_t round, const std::string& client) {
  const Digest data = sha256(id.to_string() + std::to_string(round) + client);
  const std::uint64_t weight = data.bytes[0] % kWeights + (stage_.chance(0.05) ? 1 : 0);
  const std::string file = model_file(static_cast<double>(weight));
  const server::AcceptFlUpdate command{
      .id = id,
      .update = {.client = client,
                 .round = round,
                 .file = {sha256(file), file.size()},
                 .num_samples = 1U + data.bytes[1],
                 .metrics = {{kBase, static_cast<double>(round)}}}};
  call<UpdateOutcome>(
      {.operation = [file, command](Assembly& server) { return upload(server, file, command); },
       .answered =
           [this, command](const Result<UpdateOutcome>& outcome) {
             if (outcome) {
               sent_.emplace(command.id, command.update.round, command.update.client);
               promises_.took_update(command.id, command.update, outcome->is_new);
             } else if (outcome.error().code == Code::conflict) {
               stage_.promises.reach(Path::update_refused);
             }
           }});
}

/// Evaluates any closed round, so that reports are late, repeated and out of order.
void JobClients::evaluate(const FlJob& job, const std::string& client) {
  const std::uint64_t round = 1 + stage_.random.below(job.rounds_done());
  const Digest data = sha256(job.id.to_string() + std::to_string(round) + client);
  const server::PutFlEvaluation command{
      .id = job.id,
      .round = round,
      .evaluation = {.client = client, .metrics = {{"loss", static_cast<double>(data.bytes[2])}}}};
  call<void>({.operation = sending(command)});
}

void JobClients::erase(const FlJobId& id) {
  promises_.allow_deletion(id);
  call<void>({.operation = sending(server::DeleteFlJob{id}),
              .answered = [this, id](const Result<>& deleted) {
                if (deleted) promises_.deleted(id);
              }});
}

}  // namespace vcp::sim
