// SPDX-License-Identifier: Apache-2.0
#include "vcp/node/wasm_execute.hpp"

#include <algorithm>

#include "leases/report_log.hpp"
#include "vcp/base/file_list.hpp"
#include "vcp/base/try.hpp"

namespace vcp::node {

namespace {

std::optional<wasm::Stretch> stretch_of(const Job& job, const std::filesystem::path& storage) {
  const Lease& lease = job.lease;
  if (!lease.stretch) return std::nullopt;
  wasm::Stretch stretch{.module = lease.module_id,
                        .interval_gas = lease.limits.checkpoint_interval.value_or(0),
                        .until_gas = lease.stretch->until_gas,
                        .storage = storage,
                        .make_room = job.make_room,
                        .hand_over = job.hand_over,
                        .on_checkpoint = job.on_checkpoint};
  if (const protocol::LeasedState* const start = start_of(lease)) {
    stretch.from = wasm::StartingState{.file = job.state, .hash = start->hash};
  }
  return stretch;
}

/// Returns whether the lease has a stretch that no coordinator should order. The state of a
/// training task would even give away the node's data.
bool has_impossible_stretch(const Lease& lease) {
  return lease.stretch &&
         (lease.limits.checkpoint_interval.value_or(0) == 0 || lease.training || lease.proof);
}

std::string seed_source_of(const Lease& lease) {
  if (lease.seed) return std::to_string(*lease.seed);
  if (lease.random_from) return lease.random_from->to_string();
  const bool is_resumed = lease.stretch && lease.stretch->first_task_id;
  return is_resumed ? lease.stretch->first_task_id->to_string() : lease.task_id;
}

wasm::Invocation invocation_of(const Job& job, const std::filesystem::path& storage) {
  const Lease& lease = job.lease;
  wasm::Invocation invocation{
      .function = lease.function,
      .args = lease.args,
      .argv = lease.argv,
      .env = lease.env,
      .directories = {job.directories.begin(), job.directories.end()},
      .files = job.files,
      .input = job.input,
      .seed = program_seed(seed_source_of(lease), lease.rank),
      .limits = {.gas = lease.limits.gas,
                 .memory_bytes = std::uint64_t{lease.limits.memory_mb} << 20,
                 .output_bytes = lease.limits.output_bytes,
                 .time = lease.max_execution_time},
      .stop = job.stop,
      .on_log = job.on_log,
      .dev_null = lease.limits.dev_null.value_or(0) != 0,
      .stretch = stretch_of(job, storage),
      .success_codes = *lease.success_codes,
      .running_clock = lease.running_clock,
  };
  if (lease.limits.files_bytes) {
    invocation.output_directory = {.storage = storage, .bytes = *lease.limits.files_bytes};
    if (lease.clock_ns) {
      invocation.output_directory->path = "state";
      invocation.output_directory->inputs_writable = true;
      invocation.clock_ns = *lease.clock_ns;
    }
  }
  if (lease.limits.scratch_bytes) {
    invocation.scratch = {.storage = storage,
                          .bytes = *lease.limits.scratch_bytes,
                          .available_bytes = job.available_scratch_bytes};
  }
  if (lease.size > 1) {
    invocation.env.emplace_back("VCP_RANK", std::to_string(lease.rank));
    invocation.env.emplace_back("VCP_SIZE", std::to_string(lease.size));
  }
  return invocation;
}

/// Returns the module, loading or compiling it if necessary. Neither counts towards the time limit.
Result<std::shared_ptr<const wasm::CompiledModule>> ready_module(wasm::ModuleCache& modules,
                                                                 const Job& job) {
  const auto variant = job.lease.stretch ? wasm::Variant::pausable : wasm::Variant::ordinary;
  if (auto module = modules.find_in_memory(job.lease.module_id, variant)) return module;
  job.on_preparing(true);
  auto module = modules.get(job.lease.module_id, job.module, job.stop, variant);
  job.on_preparing(false);
  return module;
}

/// Reports a failed compilation. A module that is too large for this machine is handed back,
/// because it may run on another one.
Report not_compiled(const Job& job, Error error) {
  if (job.stop.stop_requested()) return {.status = RunStatus::cancelled};
  const bool invalid = error.code == Code::invalid || error.code == Code::malformed;
  const bool unfit = error.code == Code::too_large;
  return {.status = invalid ? RunStatus::module_invalid
                    : unfit ? RunStatus::handed_back
                            : RunStatus::node_error,
          .unfit = unfit,
          .detail = std::move(error.message)};
}

/// Returns a source for the concatenated bytes of all files.
ByteSource bytes_of(std::shared_ptr<const wasm::OutputFiles> files) {
  std::vector<std::uint64_t> ends;
  std::uint64_t size = 0;
  for (std::size_t i = 0; i < files->count(); ++i) ends.push_back(size += files->size(i));
  return {.size = size,
          .read = [files = std::move(files), ends = std::move(ends)](
                      std::uint64_t offset, std::span<char> out) -> Result<std::size_t> {
            const auto end = std::ranges::upper_bound(ends, offset);
            if (end == ends.end()) return 0;
            const auto index = static_cast<std::size_t>(end - ends.begin());
            return files->read(index, offset - (*end - files->size(index)), out);
          }};
}

void add_files(std::shared_ptr<const wasm::OutputFiles> files, Report& report) {
  for (std::size_t i = 0; i < files->count(); ++i) {
    report.files.push_back({.path = files->path(i), .size = files->size(i)});
  }
  report.file_bytes = bytes_of(std::move(files));
}

Result<std::vector<ListedFile>> hashed_files(const Report& report) {
  constexpr std::size_t kPartBytes = 256 << 10;
  std::vector<ListedFile> files;
  for (const auto& [path, size] : report.files) {
    files.push_back({.path = path, .size = size, .sha256 = {}});
  }
  FileHasher hasher(std::move(files));
  std::string part(kPartBytes, '\0');
  for (std::uint64_t offset = 0; !hasher.done();) {
    VCP_TRY_ASSIGN(const auto count, report.file_bytes.read(offset, part));
    if (count == 0) return fail(Code::internal, "an output file is shorter than expected");
    hasher.update(std::string_view(part).substr(0, count));
    offset += count;
  }
  return hasher.take();
}

}  // namespace

std::array<std::uint8_t, 32> program_seed(std::string_view source, std::uint32_t rank) {
  return sha256(std::string(source) + "/" + std::to_string(rank)).bytes;
}

std::vector<wasm::InputFile> files_of(const Lease& lease,
                                      std::span<const std::string_view> contents) {
  std::vector<wasm::InputFile> files;
  files.reserve(lease.files.size());
  for (const protocol::LeasedFile& file : lease.files) {
    const std::string_view content =
        file.content < contents.size() ? contents[file.content] : std::string_view();
    const std::size_t offset = std::min<std::uint64_t>(file.offset, content.size());
    files.push_back({.path = file.path, .bytes = content.substr(offset, file.size)});
  }
  return files;
}

Result<model::TaskResult> hashed_result(const Lease& lease, const Report& report) {
  model::TaskResult result;
  result.output_sha256 = sha256(report.output);
  result.output.size = report.output.size();
  result.exit_code = report.exit_code;
  result.gas_used = report.gas_used;
  if (report.status != RunStatus::ok && report.status != RunStatus::exit_code) return result;
  if (lease.limits.files_bytes) {
    VCP_TRY_ASSIGN(const auto files, hashed_files(report));
    model::WrittenFiles written{.files = {}, .sha256 = sha256(to_json(files))};
    for (const ListedFile& file : files) {
      written.files.list.push_back({.path = file.path, .size = file.size, .sha256 = file.sha256});
    }
    result.written = std::move(written);
  }
  if (lease.clock_ns) result.segment = model::Segment{.clock_ns = report.clock_ns.value_or(0)};
  return result;
}

Execute wasm_execute(const wasm::Engine& engine, wasm::ModuleCache& modules,
                     std::filesystem::path storage) {
  return [&engine, &modules, storage = std::move(storage)](const Job& job) -> Report {
    if (has_impossible_stretch(job.lease)) {
      return {.status = RunStatus::node_error,
              .detail = "a stretch needs an interval, and can neither train nor prove"};
    }
    auto module = ready_module(modules, job);
    if (!module) return not_compiled(job, std::move(module.error()));
    wasm::Outcome outcome = engine.execute(**module, invocation_of(job, storage));
    Report report{
        .status = outcome.status,
        .unfit = outcome.status == RunStatus::handed_back,
        .detail = std::move(outcome.detail),
        .output = std::move(outcome.output),
        .exit_code = outcome.exit_code,
        .gas_used = outcome.gas_used,
        .execution_time = std::chrono::ceil<std::chrono::milliseconds>(outcome.execution_time)};
    set_log(report, {.text = std::move(outcome.log),
                     .cut_at = outcome.log_cut_at,
                     .omitted = outcome.log_omitted});
    if (job.lease.clock_ns) report.clock_ns = std::min(outcome.clock_ns, protocol::kMaxClockNs);
    if (outcome.files) add_files(std::move(outcome.files), report);
    report.checkpoints = std::move(outcome.checkpoints);
    if (outcome.state) {
      report.state_size = outcome.state->size;
      report.file_bytes = std::move(*outcome.state);
    }
    return report;
  };
}

}  // namespace vcp::node
