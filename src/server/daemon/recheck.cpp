// SPDX-License-Identifier: Apache-2.0
#include "recheck.hpp"

#include <chrono>

#include "local_node.hpp"
#include "nodes/node_protocol.hpp"
#include "nodes/routes/state_upload.hpp"
#include "tasks/verification.hpp"
#include "vcp/base/system/mapped_file.hpp"
#include "vcp/base/try.hpp"
#include "vcp/node/wasm_execute.hpp"

namespace vcp::daemon {
namespace {

/// The memory limit for a proof, which equals the most that a program can request.
constexpr std::uint64_t kMaxProofMb = 4'096;

/// Returns the error code for a run without a deterministic outcome. `too_large` means that
/// retrying cannot help.
Code code_of(const node::Report& ran) {
  if (ran.unfit) return Code::too_large;
  return ran.status == RunStatus::timeout ? Code::timed_out : Code::unavailable;
}

Result<MappedFile> map_content(const store::ContentStore& files, const Digest& digest) {
  VCP_TRY_ASSIGN(const auto kept, files.keep(digest));
  return MappedFile::open(files.path(digest));
}

}  // namespace

Recheck::Recheck(wasm::Engine engine, const store::ContentStore& files)
    : engine_(std::move(engine)), files_(files) {}

Result<std::unique_ptr<Recheck>> Recheck::create(wasm::Compiler compiler,
                                                 const wasm::CacheOptions& compiled,
                                                 const store::ContentStore& files) {
  VCP_TRY_ASSIGN(auto engine, wasm::Engine::create());
  std::unique_ptr<Recheck> made(new Recheck(std::move(engine), files));
  const std::filesystem::path& directory = compiled.directory;
  VCP_TRY_ASSIGN(auto modules, wasm::ModuleCache::open(made->engine_, compiler, compiled));
  made->modules_ = std::make_unique<wasm::ModuleCache>(std::move(modules));
  made->execute_ = node::wasm_execute(made->engine_, *made->modules_, directory);
  VCP_TRY_ASSIGN(auto proofs,
                 node::Proofs::open(made->engine_, std::move(compiler),
                                    {.compiled = compiled,
                                     .checked_keys = directory.parent_path() / "checked-zkeys"},
                                    made->random_));
  made->proofs_ = std::move(proofs);
  made->execute_and_prove_ = made->proofs_->after(made->execute_);
  return made;
}

Result<node::Report> Recheck::execute(const model::TaskSpec& spec, const node::Lease& lease,
                                      const std::stop_token& stop) const {
  const bool has_module = spec.type != model::TaskType::zk_proof;
  VCP_TRY_ASSIGN(const auto module, has_module ? files_.read(spec.module) : Result<std::string>());
  VCP_TRY_ASSIGN(auto input, spec.input.content ? files_.read(*spec.input.content)
                                                : Result<std::string>(spec.input.bytes));
  std::vector<MappedFile> mapped;
  std::vector<std::string_view> contents;
  for (const protocol::LeasedContent& content : lease.file_contents) {
    if (!content.blob_id) {
      contents.push_back(content.bytes);
      continue;
    }
    VCP_TRY_ASSIGN(auto file, map_content(files_, *content.blob_id));
    contents.push_back(file.bytes());
    mapped.push_back(std::move(file));
  }
  node::Job job{.lease = lease,
                .module = module,
                .input = input,
                .files = node::files_of(lease, contents),
                .stop = stop};
  if (lease.stretch && lease.stretch->from) {
    VCP_TRY_ASSIGN(job.state, rest::open_stored_state(files_, lease.stretch->from->blob_id));
  }
  const auto& demand = spec.verification.proof;
  if (!demand) return execute_(job);
  if (!demand->files || demand->files->memory_mb > kMaxProofMb) {
    // A program failure can still be confirmed here, but a prover failure cannot.
    node::Report ran = has_module ? execute_(job) : node::Report{.status = RunStatus::ok};
    if (ran.status != RunStatus::ok) return ran;
    return fail(Code::too_large, demand->files
                                     ? "the proof needs more than 4 GiB of memory"
                                     : "the circuit has no proving key or witness generator");
  }
  VCP_TRY_ASSIGN(const auto generator, files_.read(demand->files->witness_generator));
  VCP_TRY_ASSIGN(auto key, map_content(files_, demand->files->proving_key));
  const auto kept = std::make_shared<const MappedFile>(std::move(key));
  job.witness_generator = generator;
  job.proving_key = {.bytes = kept->bytes(), .owner = kept};
  return execute_and_prove_(job);
}

Result<server::OwnRun> Recheck::run(const model::Task& task, std::uint32_t rank,
                                    const std::stop_token& stop) const {
  const auto start = std::chrono::steady_clock::now();
  const model::Lease as_if{.node = {}, .epoch = {}, .rank = rank, .granted_at = {}};
  node::Lease lease = server::to_lease(task, as_if, Duration(0), {});
  if (task.stretches) server::set_stretch(lease, stretch_to_rerun(task));
  lease.max_execution_time = server::rerun_time_limit(task);
  VCP_TRY_ASSIGN(auto ran, execute(*task.spec, lease, stop));
  const auto outcome = server::outcome_of(*task.spec, ran);
  if (!is_deterministic(outcome)) return fail(code_of(ran), ran.detail);
  scheduler::Report report;
  report.task = task.id;
  report.rank = rank;
  report.outcome = outcome;
  report.detail = ran.detail;
  // Include compile time: a node that causes a rerun makes the coordinator spend that too.
  const auto took = std::chrono::steady_clock::now() - start;
  VCP_TRY_ASSIGN(report.result, node::hashed_result(lease, ran));
  report.result.execution_time_ms =
      static_cast<std::uint64_t>(std::chrono::duration_cast<Duration>(took).count());
  if (task.stretches) {
    server::take_log(ran, report.result);
    report.result.claim = model::StretchClaim{.checkpoints = std::move(ran.checkpoints)};
  }
  return server::OwnRun(std::move(report), std::move(ran.file_bytes));
}

}  // namespace vcp::daemon
