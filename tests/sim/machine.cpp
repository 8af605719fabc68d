// SPDX-License-Identifier: Apache-2.0
#include "machine.hpp"

#include <algorithm>
#include <array>

#include "nodes/commands.hpp"
#include "stretches/claims.hpp"

namespace vcp::sim {

using model::NodePtr;
using model::TaskPtr;
using scheduler::LeaseRef;
using scheduler::Offer;
using server::Assembly;
using server::RegisterNode;

namespace {

constexpr Duration kPatience{5'000};
constexpr Duration kPollWait{10'000};
constexpr Duration kBeat{3'000};
constexpr int kTries = 5;
constexpr std::array kFailures{RunStatus::trap, RunStatus::out_of_gas, RunStatus::out_of_memory,
                               RunStatus::output_too_large, RunStatus::module_invalid};

}  // namespace

Machine::Machine(const Stage& stage, model::Registration registration, Character character)
    : stage_(stage), registration_(std::move(registration)), character_(character) {
  registration_.engine = name_of(character.engine);
}

template <class... Args>
auto Machine::mine(std::function<void(Args...)> action) {
  return [this, life = life_, action = std::move(action)](Args... args) {
    if (life != life_) return;
    if (frozen_until_ <= stage_.schedule.steady()) return action(std::move(args)...);
    stage_.schedule.at(frozen_until_, [this, life, action, args...] {
      if (life == life_) action(args...);
    });
  };
}

void Machine::later(Duration delay, std::function<void()> action) {
  stage_.schedule.after(delay, mine(std::move(action)));
}

// --- Its life

void Machine::switch_on() {
  if (std::exchange(on_, true)) return;
  sign_up();
}

void Machine::switch_off() {
  ++life_;
  on_ = signed_up_ = asking_ = false;
  runs_.clear();
}

void Machine::freeze(Duration time) { frozen_until_ = stage_.schedule.steady() + time; }

void Machine::sign_up() {
  signed_up_ = false;
  const RegisterNode command{
      .node = registration_,
      .kind = known_ ? RegisterNode::Kind::returning : RegisterNode::Kind::joining,
      .secret = sha256(id().value)};
  const std::function<void(Result<NodePtr>)> then = [this](const Result<NodePtr>& answer) {
    if (answer) {
      known_ = signed_up_ = true;
      runs_.clear();
      if (const auto& life = registration_.life_sec) {
        later(std::chrono::seconds(*life), [this] { end_job(); });
      }
      beat();
      return ask();
    }
    if (answer.error().code == Code::conflict) known_ = true;
    if (answer.error().code == Code::not_found) known_ = false;
    later(stage_.up_to(1'000), [this] { sign_up(); });
  };
  stage_.network.call<NodePtr>({.operation = sending(command)}, kPatience, mine(then));
}

/// Leaves or is killed, and begins the next job under the same name.
void Machine::end_job() {
  if (stage_.chance(0.7)) {
    const RegisterNode command{
        .node = registration_, .kind = RegisterNode::Kind::returning, .leaving = true};
    stage_.network.call<NodePtr>({.operation = sending(command)}, kPatience,
                                 [](const Result<NodePtr>&) {});
  }
  switch_off();
  stage_.schedule.after(stage_.up_to(15'000), [this] { switch_on(); });
}

void Machine::beat() {
  if (!signed_up_) return;
  std::vector<LeaseRef> leases;
  for (const auto& [epoch, run] : runs_) {
    // It only claims that the newest leases wait, so it also reports on some that were recalled.
    const bool waits = character_.quick > 0 && leases.size() >= registration_.threads;
    if (run.told) leases.push_back({run.offer.task->id, epoch, stage_.random.uniform(), waits});
  }
  const server::Heartbeat command{.node = id(), .telemetry = measure(), .leases = leases};
  using Reply = Result<scheduler::HeartbeatReply>;
  const std::function<void(Reply)> then = [this](const Reply& reply) {
    if (!reply) {
      if (reply.error().code == Code::not_found && signed_up_) sign_up();
      return;
    }
    for (const LeaseRef& cancelled : reply->cancelled) {
      if (!stage_.chance(character_.silent)) runs_.erase(cancelled.epoch);
    }
  };
  stage_.network.call<scheduler::HeartbeatReply>({.operation = sending(command)}, kPatience,
                                                 mine(then));
  later(kBeat, [this] { beat(); });
}

model::Telemetry Machine::measure() const {
  const bool hot = character_.overheats && stage_.chance(0.2);
  return {.avg_latency_ms = 1 + 50 * stage_.random.uniform(),
          .cpu_usage_percent = 100 * stage_.random.uniform(),
          .memory_usage_percent = 50,
          .temperature_c = hot ? 95 : 50};
}

// --- Work

void Machine::ask() {
  if (!signed_up_ || asking_ || runs_.size() >= registration_.slots) return;
  asking_ = true;
  using Offers = std::vector<Offer>;
  const auto free = static_cast<std::uint32_t>(registration_.slots - runs_.size());
  const Network::Request<Offers> request{.operation =
                                             [id = id(), free](Assembly& server) {
                                               return server.consumers.polls.lease(id, free,
                                                                                   kPollWait, {});
                                             },
                                         .arrives = [this] { stage_.promises.asked(id()); },
                                         .answered =
                                             [this](const Result<Offers>& offers) {
                                               stage_.promises.answered(id());
                                               if (offers) stage_.promises.offered(*offers);
                                             }};
  const std::function<void(Result<Offers>)> then = [this](const Result<Offers>& offers) {
    asking_ = false;
    if (offers) {
      for (const Offer& offer : *offers) begin(offer);
    } else if (offers.error().code == Code::not_found) {
      return sign_up();
    }
    later(stage_.up_to(offers ? 10 : 1'000), [this] { ask(); });
  };
  stage_.network.call<Offers>(request, kPollWait + kPatience, mine(then));
}

void Machine::begin(const Offer& offer) {
  const Epoch epoch = offer.lease.epoch;
  const bool told = !stage_.chance(character_.silent);
  runs_.insert_or_assign(epoch, Run{.offer = offer, .told = told});
  if (character_.forges && !offer.task->stretches) forge(offer);
  const std::uint64_t limit = offer.task->spec->requirements.max_execution_time_sec * 1'000;
  Duration takes = stage_.up_to(stage_.chance(0.1) ? limit : 2'000);
  if (character_.quick > 0 && stage_.chance(character_.quick)) takes = stage_.up_to(20);
  if (!told) takes = stage_.up_to(2 * limit);
  if (stage_.chance(character_.dawdles)) takes = Duration(limit) + stage_.up_to(100'000);
  later(takes, [this, epoch] { finish(epoch); });
}

void Machine::finish(Epoch epoch) {
  const auto run = runs_.find(epoch);
  if (run == runs_.end()) return;
  const Offer& offer = run->second.offer;
  tell(answer(offer), offer.task->stretches.has_value(), kTries);
}

scheduler::Report Machine::answer(const Offer& offer) {
  scheduler::Report report = run_program(*offer.task, offer.lease.rank, character_.engine);
  if (stage_.chance(character_.fails)) {
    constexpr std::array kFaults{RunStatus::node_error, RunStatus::handed_back, RunStatus::timeout};
    report = with_output(std::move(report), "");
    report.outcome = kFaults[stage_.random.below(kFaults.size())];
  } else if (offer.task->stretches) {
    report = run_stretch(stage_, character_, id(), *offer.task);
  } else if (!character_.lies_only_in_stretches && stage_.chance(character_.how_often)) {
    const scheduler::Report honest = report;
    report = successful_run(*offer.task, offer.lease.rank);
    const std::string of_task = offer.task->spec->input.bytes + std::to_string(offer.lease.rank);
    switch (character_.lies) {
      case Character::Lies::never:
        break;
      case Character::Lies::always_so:
        report = with_output(std::move(report), "lie of " + id().value);
        break;
      case Character::Lies::at_random:
        report = with_output(std::move(report), "lie " + std::to_string(stage_.random.next()));
        break;
      case Character::Lies::in_league:
        report = with_output(std::move(report), "league lie on " + of_task);
        break;
      case Character::Lies::of_failures:
        report = failed_with(honest, kFailures[stage_.random.below(kFailures.size())]);
        break;
      case Character::Lies::of_overflows:
        report = failed_with(honest, RunStatus::stack_overflow);
        break;
      case Character::Lies::of_exit_codes:
        report.result.exit_code = 9;
        break;
      case Character::Lies::of_gas:
        report = honest;
        report.result.gas_used += 1'000;
        break;
    }
  }
  report.task = offer.task->id;
  report.node = id();
  report.epoch = offer.lease.epoch;
  report.rank = offer.lease.rank;
  return report;
}

/// Tells results of leases that are other nodes', or nobody's.
void Machine::forge(const Offer& offer) {
  scheduler::Report report = answer(offer);
  report.outcome = RunStatus::ok;
  const std::uint64_t epoch = std::to_underlying(offer.lease.epoch);
  report.epoch = Epoch{epoch + 3 - stage_.random.below(6)};
  if (report.epoch == offer.lease.epoch) report.rank = offer.lease.rank + 1;
  tell(report, /*is_claim=*/false, 1);
}

void Machine::tell(const scheduler::Report& report, bool is_claim, int tries) {
  const Network::Request<TaskPtr> request{
      .operation =
          [report, is_claim](Assembly& server) {
            if (is_claim) return send_claim(server, report);
            return server.coordinator.send(server::ReportResult{.report = report});
          },
      .answered =
          [this, report](const Result<TaskPtr>& taken) {
            if (!taken) return;
            stage_.promises.took_report(report);
            stage_.promises.showed(**taken);
          }};
  const std::function<void(Result<TaskPtr>)> then = [=, this](const Result<TaskPtr>& taken) {
    const auto is = [&taken](Code code) { return !taken && taken.error().code == code; };
    const bool is_unstored = is_claim && (is(Code::unavailable) || is(Code::no_space));
    if ((is(Code::timed_out) || is(Code::io) || is_unstored) && tries > 1) {
      return later(Duration(500), [=, this] { tell(report, is_claim, tries - 1); });
    }
    runs_.erase(report.epoch);
    ask();
  };
  stage_.network.call<TaskPtr>(request, kPatience, mine(then));
}

}  // namespace vcp::sim
