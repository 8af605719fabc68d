// SPDX-License-Identifier: Apache-2.0
#include "claims.hpp"

#include <optional>
#include <string>
#include <utility>

#include "nodes/node_protocol.hpp"
#include "stretch_promises.hpp"
#include "vcp/base/try.hpp"

namespace vcp::sim {
namespace {

constexpr double kChanceOfHandOver = 0.15;
constexpr std::uint64_t kClaimedMsPerStretch = 400;

Conduct false_conduct(const Stage& stage, const Character& character, const NodeId& node,
                      const model::Task& task) {
  Conduct conduct{.in_interval = stage.random.below(kIntervalsPerStretch) + 1, .salt = node.value};
  switch (character.lies) {
    case Character::Lies::never:
      break;
    case Character::Lies::in_league:
      conduct.in_interval = (task.stretches->verified.stretches % kIntervalsPerStretch) + 1;
      conduct.salt = "league";
      [[fallthrough]];
    case Character::Lies::always_so:
      // Few lies pass, and some of those must be states that nobody can resume.
      conduct.lie = sha256(task.spec->input.bytes).bytes[3] % 2 == 0 ? Lie::forged_state
                                                                     : Lie::poisoned_state;
      break;
    case Character::Lies::at_random:
    case Character::Lies::of_gas:
      conduct.lie = Lie::false_hash;
      break;
    case Character::Lies::of_failures:
      conduct.lie = Lie::early_failure;
      break;
    case Character::Lies::of_overflows:
      conduct.lie = Lie::poisoned_state;
      break;
    case Character::Lies::of_exit_codes:
      conduct.lie = Lie::early_result;
      break;
  }
  return conduct;
}

/// Answers the request for an earlier state as a liar does: it stands by its claim, or withholds.
scheduler::Report supply_falsely(const Stage& stage, const model::StretchRerun& rerun) {
  scheduler::Report report;
  report.outcome = RunStatus::handed_back;
  if (stage.chance(0.5)) return report;
  model::StretchClaim claim{.checkpoints = rerun.skipped};
  LongProgram::pause(claim, report);
  report.result.claim = std::move(claim);
  return report;
}

protocol::Report to_message(const scheduler::Report& report) {
  const model::TaskResult& result = report.result;
  protocol::Report sent{.task_id = report.task.to_string(),
                        .epoch = report.epoch,
                        .status = report.outcome,
                        .output = result.output.bytes,
                        .log = result.log,
                        .gas_used = result.gas_used,
                        .execution_time = Duration(kClaimedMsPerStretch)};
  if (result.claim) sent.checkpoints = result.claim->checkpoints;
  if (report.outcome == RunStatus::paused) sent.state_size = result.claim->state.size;
  return sent;
}

}  // namespace

LongProgram program_of(const model::Task& task) {
  const Digest input = sha256(task.spec->input.bytes);
  return {.start = {.gas = 0, .hash = input},
          .interval = task.spec->checkpoint_interval(),
          .length = input.bytes[0] % (4 * kIntervalsPerStretch),
          .traps = input.bytes[1] % 8 == 0,
          .logs = true};
}

scheduler::Report run_stretch(const Stage& stage, const Character& character, const NodeId& node,
                              const model::Task& task) {
  const std::optional<model::StretchRerun>& rerun = task.stretches->rerun;
  if (rerun && character.how_often > 0) return supply_falsely(stage, *rerun);
  // A liar mostly waits until some of the work has passed.
  const bool lies = stage.chance(character.how_often * (task.stretches->verified.state ? 1 : 0.1));
  Conduct conduct = lies ? false_conduct(stage, character, node, task) : Conduct();
  if (stage.chance(kChanceOfHandOver)) {
    conduct.most_checkpoints = stage.random.below(kIntervalsPerStretch) + 1;
  }
  const model::StretchToRun stretch = leased_stretch(task);
  scheduler::Report report = program_of(task).run(stretch.from, stretch.until_gas, conduct);
  if (lies && character.lies == Character::Lies::of_gas && report.outcome != RunStatus::paused) {
    ++report.result.gas_used;
  }
  if (report.outcome == RunStatus::node_error) stage.promises.reach(Path::state_poisoned);
  if (!rerun) stage.stretches.claimed(task, node, report);
  return report;
}

Async<Result<model::TaskPtr>> send_claim(server::Assembly& server, scheduler::Report report) {
  std::optional<server::ReceivedFiles> files;
  if (report.outcome == RunStatus::paused) {
    const model::StretchClaim& claim = *report.result.claim;
    VCP_CO_TRY_ASSIGN(auto pin, server.services.contents.put(state_file(claim.checkpoints.back())));
    files.emplace().state = claim.state;
    files->pin.emplace(std::move(pin));
  }
  protocol::Report sent = to_message(report);
  auto prepared =
      server::prepare_report(server.core, report.node, std::move(sent), std::move(files));
  VCP_CO_TRY_ASSIGN(auto command, co_await std::move(prepared));
  co_return co_await server.coordinator.send(std::move(command));
}

}  // namespace vcp::sim
