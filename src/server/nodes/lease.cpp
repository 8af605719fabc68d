// SPDX-License-Identifier: Apache-2.0
#include "lease.hpp"

#include <algorithm>

namespace vcp::server {

protocol::Lease to_lease(const model::Task& task, const model::Lease& given, Duration expires_in,
                         LeasedInput input) {
  const model::TaskSpec& spec = *task.spec;
  protocol::Lease lease;
  lease.task_id = task.id.to_string();
  lease.epoch = given.epoch;
  lease.task_type = to_string(spec.type);
  lease.expires_in = std::max(expires_in, Duration::zero());
  lease.module_id = spec.module;
  lease.function = spec.function;
  lease.args = spec.args;
  lease.argv = spec.argv;
  lease.env = spec.env;
  lease.input = std::move(input.bytes);
  if (input.as_blob) lease.input_blob = *spec.standard_input().content;
  lease.limits = {.gas = spec.limits.gas,
                  .memory_mb = spec.limits.memory_mb,
                  .output_bytes = spec.limits.output_bytes};
  if (spec.keeps_files()) lease.limits.files_bytes = spec.limits.files_bytes;
  if (spec.segment) lease.clock_ns = spec.segment->clock_ns;
  lease.max_execution_time = std::chrono::seconds(spec.requirements.max_execution_time_sec);
  lease.rank = given.rank;
  lease.size = spec.requirements.min_nodes;
  lease.memory_mb = spec.memory_mb();
  lease.owner = spec.owner;
  lease.seed = spec.randomness();
  if (const auto& demand = spec.verification.proof) {
    lease.proof = {.circuit_id = demand->circuit.to_string(), .bind = demand->bind};
    if (demand->files) {
      lease.proof->proving_key = demand->files->proving_key;
      lease.proof->witness_generator = demand->files->witness_generator;
    }
    if (demand->call) {
      lease.proof->signals = demand->call->signals;
      lease.proof->input_bytes = demand->call->input_bytes;
    }
    if (spec.is_private()) lease.args = demand->call->private_args;
  }
  if (spec.files) {
    for (const model::TaskFile& file : spec.files->list) {
      lease.files.push_back(
          {.path = file.path, .content = file.content, .offset = file.offset, .size = file.size});
    }
    for (const model::Payload& content : spec.files->contents) {
      protocol::LeasedContent& leased = lease.file_contents.emplace_back();
      if (content.content) leased.blob_id = *content.content;
      leased.bytes = content.bytes;
    }
  }
  if (const auto& training = spec.training) {
    lease.training = {
        .job_id = training->job.to_string(), .round = training->round, .owner = spec.owner};
  }
  return lease;
}

RunStatus outcome_of(RunStatus status) {
  return status == RunStatus::cancelled ? RunStatus::handed_back : status;
}

RunStatus outcome_of(const model::TaskSpec& spec, const protocol::Report& report) {
  const RunStatus outcome = outcome_of(report.status);
  const bool continues = outcome == RunStatus::exit_code && report.exit_code == model::kNextSegment;
  return continues && spec.may_continue() ? RunStatus::ok : outcome;
}

}  // namespace vcp::server
