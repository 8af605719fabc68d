// SPDX-License-Identifier: Apache-2.0
#include "recheck.hpp"

#include <chrono>

#include "local_node.hpp"
#include "vcp/agent/wasm_execute.hpp"
#include "vcp/coordinator/handover.hpp"
#include "vcp/zk/mapped_file.hpp"

namespace vcp::daemon {
namespace {

constexpr std::uint64_t kCompiledBytes = std::uint64_t{512} << 20;

/// The memory limit for a proof, which equals the most that a program can request.
constexpr std::uint64_t kMaxProofMb = 4'096;

/// Returns the error code for a run without a deterministic outcome. `too_large` means that
/// retrying cannot help.
Code code_of(const agent::Report& ran) {
  if (ran.unfit) return Code::too_large;
  return ran.status == agent::Status::timeout ? Code::timed_out : Code::unavailable;
}

Result<zk::MappedFile> map_content(const store::ContentStore& files, const Digest& digest) {
  if (const auto fetched = files.size(digest); !fetched) return std::unexpected(fetched.error());
  return zk::MappedFile::open(files.path(digest));
}

}  // namespace

Recheck::Recheck(wasm::Engine engine, const store::ContentStore& files)
    : engine_(std::move(engine)), files_(files) {}

Result<std::unique_ptr<Recheck>> Recheck::create(wasm::Compiler compiler,
                                                 const std::filesystem::path& directory,
                                                 std::uint64_t module_bytes,
                                                 const store::ContentStore& files) {
  auto engine = wasm::Engine::create();
  if (!engine) return std::unexpected(engine.error());
  std::unique_ptr<Recheck> made(new Recheck(std::move(*engine), files));
  const wasm::CacheOptions compiled{.directory = directory,
                                    .disk_bytes = kCompiledBytes,
                                    .shape = {.module_bytes = module_bytes}};
  auto modules = wasm::ModuleCache::open(made->engine_, compiler, compiled);
  if (!modules) return std::unexpected(modules.error());
  made->modules_ = std::make_unique<wasm::ModuleCache>(std::move(*modules));
  made->execute_ = agent::wasm_execute(made->engine_, *made->modules_, directory);
  auto proofs = agent::Proofs::open(
      made->engine_, std::move(compiler),
      {.compiled = compiled, .checked_keys = directory.parent_path() / "checked-zkeys"},
      made->random_);
  if (!proofs) return std::unexpected(proofs.error());
  made->proofs_ = std::move(*proofs);
  made->execute_and_prove_ = made->proofs_->after(made->execute_);
  return made;
}

Result<agent::Report> Recheck::execute(const mesh::Task& task, std::uint32_t rank,
                                       const std::stop_token& stop) const {
  const mesh::TaskSpec& spec = *task.spec;
  const bool has_module = spec.type != mesh::TaskType::zk_proof;
  const auto module = has_module ? files_.read(spec.module) : Result<std::string>();
  if (!module) return std::unexpected(module.error());
  auto input =
      spec.input.content ? files_.read(*spec.input.content) : Result<std::string>(spec.input.bytes);
  if (!input) return std::unexpected(input.error());
  const mesh::Lease as_if{.node = {}, .epoch = {}, .rank = rank, .granted_at = {}};
  const agent::Lease lease = coordinator::to_lease(task, as_if, Duration(0), {});
  std::vector<zk::MappedFile> mapped;
  std::vector<std::string_view> contents;
  for (const protocol::LeasedContent& content : lease.file_contents) {
    if (!content.blob_id) {
      contents.push_back(content.bytes);
      continue;
    }
    auto file = map_content(files_, *content.blob_id);
    if (!file) return std::unexpected(file.error());
    contents.push_back(file->bytes());
    mapped.push_back(std::move(*file));
  }
  agent::Job job{.lease = lease,
                 .module = *module,
                 .input = *input,
                 .files = agent::files_of(lease, contents),
                 .stop = stop};
  const auto& demand = spec.verification.proof;
  if (!demand) return execute_(job);
  if (!demand->files || demand->files->memory_mb > kMaxProofMb) {
    // A program failure can still be confirmed here, but a prover failure cannot.
    agent::Report ran = has_module ? execute_(job) : agent::Report{.status = agent::Status::ok};
    if (ran.status != agent::Status::ok) return ran;
    return fail(Code::too_large, demand->files
                                     ? "the proof needs more than 4 GiB of memory"
                                     : "the circuit has no proving key or witness generator");
  }
  const auto generator = files_.read(demand->files->witness_generator);
  if (!generator) return std::unexpected(generator.error());
  auto key = map_content(files_, demand->files->proving_key);
  if (!key) return std::unexpected(key.error());
  const auto kept = std::make_shared<const zk::MappedFile>(std::move(*key));
  job.witness_generator = *generator;
  job.proving_key = {.bytes = kept->bytes(), .owner = kept};
  return execute_and_prove_(job);
}

Result<mesh::Report> Recheck::run(const mesh::Task& task, std::uint32_t rank,
                                  const std::stop_token& stop) const {
  const mesh::TaskSpec& spec = *task.spec;
  const auto start = std::chrono::steady_clock::now();
  const auto executed = execute(task, rank, stop);
  if (!executed) return std::unexpected(executed.error());
  const agent::Report& ran = *executed;
  const auto outcome = coordinator::outcome_of(spec, ran);
  if (!mesh::is_deterministic(outcome)) return fail(code_of(ran), ran.detail);
  mesh::Report report;
  report.task = task.id;
  report.rank = rank;
  report.outcome = outcome;
  report.detail = ran.detail;
  report.result.output_sha256 = sha256(ran.output);
  report.result.output.size = ran.output.size();
  report.result.exit_code = ran.exit_code;
  report.result.gas_used = ran.gas_used;
  // Include compile time: a node that causes a rerun makes the coordinator spend that too.
  const auto took = std::chrono::steady_clock::now() - start;
  report.result.execution_time_ms =
      static_cast<std::uint64_t>(std::chrono::duration_cast<Duration>(took).count());
  const bool ended = outcome == mesh::Outcome::ok || outcome == mesh::Outcome::exit_code;
  if (ended && spec.keeps_files()) {
    const auto files = agent::hashed_files(ran);
    if (!files) return std::unexpected(files.error());
    mesh::WrittenFiles written{.files = {}, .sha256 = sha256(to_json(*files))};
    for (const ListedFile& file : *files) {
      written.files.list.push_back({.path = file.path, .size = file.size, .sha256 = file.sha256});
    }
    report.result.written = std::move(written);
  }
  if (ended && spec.segment) {
    report.result.segment = mesh::Segment{.clock_ns = ran.clock_ns.value_or(0)};
  }
  return report;
}

}  // namespace vcp::daemon
