// SPDX-License-Identifier: Apache-2.0
#include "vcp/node/prove.hpp"

#include <algorithm>
#include <chrono>

#include "deadline.hpp"
#include "leases/report_log.hpp"
#include "vcp/base/try.hpp"
#include "vcp/circom/witness.hpp"

namespace vcp::node {

namespace {

using SteadyClock = Deadline::Clock;

/// The number of proving keys kept open for reuse, each with its domain's roots of unity.
constexpr std::size_t kOpenKeys = 2;

/// Maps the error of a failed proof to the lease's status.
RunStatus status_of(const Error& error, const Job& job, const Deadline& deadline) {
  if (job.stop.stop_requested()) return RunStatus::cancelled;
  switch (error.code) {
    case Code::malformed:
    case Code::invalid:
      return RunStatus::trap;
    case Code::too_large:
      return RunStatus::out_of_gas;
    case Code::no_space:
      return RunStatus::out_of_memory;
    case Code::timed_out:
      return RunStatus::timeout;
    default:
      return deadline.has_passed() ? RunStatus::timeout : RunStatus::node_error;
  }
}

/// Turns `report` into the report of a run whose proof failed.
Report failed(Report report, RunStatus status, std::string detail) {
  report.status = status;
  report.detail = std::move(detail);
  report.output.clear();
  return report;
}

/// Removes all whitespace from JSON whose strings contain only numbers and names.
std::string on_one_line(std::string json) {
  std::erase_if(json, [](char c) { return c == ' ' || c == '\n'; });
  return json;
}

}  // namespace

Result<std::unique_ptr<Proofs>> Proofs::open(wasm::Engine& engine, wasm::Compiler compiler,
                                             Options options, Random& random) {
  wasm::CacheOptions compiled = options.compiled;
  compiled.host = circom::imports();
  VCP_TRY_ASSIGN(auto generators,
                 wasm::ModuleCache::open(engine, std::move(compiler), std::move(compiled)));
  return std::unique_ptr<Proofs>(new Proofs(std::move(generators), std::move(options), random));
}

Execute Proofs::after(Execute run) {
  return [this, run = std::move(run)](const Job& job) -> Report {
    if (!job.lease.proof) return run(job);
    Report report = job.lease.proof_only() ? Report{.status = RunStatus::ok} : run(job);
    return report.status == RunStatus::ok ? prove(job, std::move(report)) : report;
  };
}

Report Proofs::prove(const Job& job, Report report) {
  const ProofOrder& order = *job.lease.proof;
  job.on_preparing(true);  // compiling the generator and checking the key are not timed
  const auto generator = generators_.get(*order.witness_generator, job.witness_generator, job.stop);
  if (!generator) {
    const RunStatus status =
        job.stop.stop_requested() ? RunStatus::cancelled : RunStatus::node_error;
    return failed(std::move(report), status, "the witness generator: " + generator.error().message);
  }
  const auto key = prover(*order.proving_key, job.proving_key);
  job.on_preparing(false);
  if (!key) {
    return failed(std::move(report), RunStatus::node_error,
                  "the proving key: " + key.error().message);
  }
  // Repeat the coordinator's memory estimate instead of trusting it.
  const std::uint64_t proving_bytes =
      job.proving_key.bytes.size() + (*key)->memory_bytes(1) + (*key)->witness_bytes();
  if (proving_bytes >> 20 >= job.lease.needed_mb()) {
    return failed(std::move(report), RunStatus::handed_back,
                  "the proof needs more memory than the lease allows");
  }
  const auto start = SteadyClock::now();
  const Deadline deadline(start + job.lease.max_execution_time - report.execution_time, job.stop);
  const auto failure_report = [&](const Error& error) {
    const RunStatus status = status_of(error, job, deadline);
    const std::string limit = std::to_string(job.lease.max_execution_time.count()) + " s";
    return failed(std::move(report), status,
                  status == RunStatus::timeout ? "no proof after " + limit : error.message);
  };
  const model::RunLimits& limits = job.lease.limits;
  const std::string own_signals =
      order.signals.empty() ? "" : protocol::input_signals(order, job.input);
  const auto witness =
      circom::calculate_witness(**generator, own_signals.empty() ? job.input : own_signals,
                                {.gas = limits.gas,
                                 .memory_bytes = std::uint64_t{limits.memory_mb} << 20,
                                 .output_bytes = (*key)->witness_bytes(),
                                 .time = job.lease.max_execution_time},
                                deadline.token());
  if (!witness) return failure_report(witness.error());
  const unsigned others = running_++;
  const auto proven = (*key)->prove(witness->wtns, std::max(1U, options_.threads / (others + 1)),
                                    random_, deadline.token());
  --running_;
  if (!proven) return failure_report(proven.error());
  report.proof = on_one_line(zk::to_snarkjs_json(proven->proof));
  report.public_signals = on_one_line(zk::to_snarkjs_json(proven->signals));
  if (job.lease.proof_only()) {
    report.output = report.public_signals;
    set_log(report,
            {.text = witness->log, .cut_at = witness->log_cut_at, .omitted = witness->log_omitted});
    report.gas_used = witness->gas_used;
  }
  report.execution_time += std::chrono::ceil<std::chrono::milliseconds>(SteadyClock::now() - start);
  return report;
}

Proofs::ProverPtr Proofs::open_prover(const Digest& id) {
  const MutexLock lock(mutex_);
  const auto found =
      std::ranges::find(provers_, id, [](const auto& each) { return each->digest(); });
  if (found == provers_.end()) return nullptr;
  provers_.splice(provers_.begin(), provers_, found);
  return provers_.front();
}

Result<Proofs::ProverPtr> Proofs::prover(const Digest& id, const SharedBytes& zkey) {
  if (auto open = open_prover(id)) return open;
  const MutexLock opening(opening_);  // opening uses all threads, so open one key at a time
  if (auto open = open_prover(id)) return open;
  VCP_TRY_ASSIGN(auto opened, zk::Prover::open(zkey.bytes, zkey.owner, options_.checked_keys,
                                               options_.threads, random_));
  auto fresh = std::make_shared<const zk::Prover>(std::move(opened));
  const MutexLock lock(mutex_);
  provers_.push_front(fresh);
  if (provers_.size() > kOpenKeys) provers_.pop_back();
  return fresh;
}

}  // namespace vcp::node
