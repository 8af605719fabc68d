// SPDX-License-Identifier: Apache-2.0
#include "lease.hpp"

#include <algorithm>

namespace vcp::server {

namespace {

protocol::ProofOrder to_order(const model::ProofRequirement& required) {
  protocol::ProofOrder order{.circuit_id = required.circuit.to_string(), .bind = required.bind};
  if (required.files) {
    order.proving_key = required.files->proving_key;
    order.witness_generator = required.files->witness_generator;
  }
  if (required.call) {
    order.signals = required.call->signals;
    order.input_bytes = required.call->input_bytes;
  }
  return order;
}

void add_leased_files(const model::TaskFiles& files, protocol::Lease& lease) {
  for (const model::TaskFile& file : files.list) {
    lease.files.push_back(
        {.path = file.path, .content = file.content, .offset = file.offset, .size = file.size});
  }
  for (const model::Payload& content : files.contents) {
    protocol::LeasedContent& leased = lease.file_contents.emplace_back();
    if (content.content) leased.blob_id = *content.content;
    leased.bytes = content.bytes;
  }
}

}  // namespace

void set_stretch(protocol::Lease& lease, const model::StretchToRun& stretch) {
  protocol::StretchOrder order{.until_gas = stretch.until_gas, .first_task_id = stretch.first_task};
  // A task that ends in the cycle that leased it has given up its state.
  if (const model::SavedState* const from = stretch.from; from != nullptr && from->file.content) {
    order.from = protocol::LeasedState{.gas = from->checkpoint.gas,
                                       .hash = from->checkpoint.hash,
                                       .blob_id = *from->file.content,
                                       .size = from->file.size};
  }
  lease.stretch = order;
  lease.max_execution_time = std::chrono::seconds(stretch.time_limit_sec);
}

protocol::Lease to_lease(const model::Task& task, const model::Lease& given, Duration expires_in,
                         LeasedInput input) {
  const model::TaskSpec& spec = *task.spec;
  const model::RunInputsView run = spec.run_inputs();
  protocol::Lease lease;
  const auto copy = [](const model::RunField& /*field*/, auto& to, const auto& from) { to = from; };
  model::RunParameters::for_each_member(copy, lease, run);
  lease.input = std::move(input.bytes);
  if (input.as_blob) lease.input_blob = *run.input.content;
  if (run.files) add_leased_files(*run.files, lease);

  lease.task_id = task.id.to_string();
  lease.task_type = to_string(spec.type);
  lease.owner = spec.owner;
  lease.epoch = given.epoch;
  lease.rank = given.rank;
  lease.expires_in = std::max(expires_in, Duration::zero());
  lease.max_execution_time = std::chrono::seconds(spec.requirements.max_execution_time_sec);
  lease.memory_mb = spec.memory_mb();
  if (task.stretches) set_stretch(lease, leased_stretch(task));
  if (spec.verification.proof) lease.proof = to_order(*spec.verification.proof);
  if (const auto& training = spec.training) {
    lease.training = {
        .job_id = training->job.to_string(), .round = training->round, .owner = spec.owner};
  }
  return lease;
}

protocol::Lease to_lease(const scheduler::Offer& offer, Time now, LeasedInput input) {
  protocol::Lease lease =
      to_lease(*offer.task, offer.lease, offer.deadline - now, std::move(input));
  lease.priority = offer.priority;
  return lease;
}

RunStatus outcome_of(RunStatus status) {
  return status == RunStatus::cancelled ? RunStatus::handed_back : status;
}

RunStatus outcome_of(const model::TaskSpec& spec, const protocol::Report& report) {
  RunStatus outcome = outcome_of(report.status);
  const bool has_exited = outcome == RunStatus::ok || outcome == RunStatus::exit_code;
  if (has_exited && !spec.success_codes.is_default()) {
    // The list decides, so that no node can make a receipt contradict itself.
    const auto code = static_cast<std::uint32_t>(report.exit_code);
    const bool succeeds = code == 0 || std::ranges::binary_search(*spec.success_codes, code);
    outcome = succeeds ? RunStatus::ok : RunStatus::exit_code;
  }
  const bool continues = outcome == RunStatus::exit_code && report.exit_code == model::kNextSegment;
  return continues && spec.may_continue() ? RunStatus::ok : outcome;
}

}  // namespace vcp::server
