// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/task.hpp"

#include <algorithm>

#include "vcp/base/file_list.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::model {
namespace {

void add_if_file(std::vector<const Payload*>& files, const Payload& payload) {
  if (payload.content) files.push_back(&payload);
}

/// Returns the run's result, given the total size of the files that it wrote.
RunResult to_run_result(const TaskResult& run, std::uint64_t written_bytes) {
  std::optional<HashedContent> output_files;
  if (run.written) output_files = {run.written->sha256, written_bytes};
  return {.output = {run.output_sha256, run.output.size},
          .output_files = output_files,
          .exit_code = run.exit_code,
          .gas_used = run.gas_used,
          .clock_ns = run.segment ? run.segment->clock_ns : 0};
}

}  // namespace

std::uint64_t TaskSpec::memory_mb() const {
  std::uint64_t needed = limits.memory_mb;
  if (training) needed += limits.output_bytes >> 20;  // An update is as large as its model.
  const bool proves = verification.proof && verification.proof->files;
  return proves ? std::max<std::uint64_t>(needed, verification.proof->files->memory_mb) : needed;
}

std::uint64_t TaskSpec::checkpoint_interval() const {
  const std::uint64_t usual = (kIntervalGasPerByte << 20) * std::max(limits.memory_mb, 1U);
  return checkpoint_gas ? *checkpoint_gas / (((*checkpoint_gas - 1) / usual) + 1) : usual;
}

std::vector<ListedFile> TaskFiles::listed() const {
  std::vector<ListedFile> files;
  files.reserve(list.size());
  for (const TaskFile& file : list) {
    files.push_back({.path = file.path, .size = file.size, .sha256 = file.sha256});
  }
  return files;
}

Digest TaskFiles::sha256() const { return vcp::sha256(to_json(listed())); }

std::uint64_t TaskFiles::size() const {
  std::uint64_t bytes = 0;
  for (const TaskFile& file : list) bytes += file.size;
  return bytes;
}

void TaskFiles::drop_unused_contents() {
  constexpr std::uint32_t kUnused = UINT32_MAX;
  std::vector<std::uint32_t> new_indexes(contents.size(), kUnused);
  std::vector<Payload> used;
  for (TaskFile& file : list) {
    std::uint32_t& index = new_indexes[file.content];
    if (index == kUnused) {
      index = static_cast<std::uint32_t>(used.size());
      used.push_back(std::move(contents[file.content]));
    }
    file.content = index;
  }
  contents = std::move(used);
}

const TaskFile* TaskFiles::find(std::string_view path) const {
  const auto found = std::ranges::lower_bound(list, path, {}, &TaskFile::path);
  return found == list.end() || found->path != path ? nullptr : &*found;
}

std::vector<const Payload*> TaskSpec::payloads() const {
  std::vector<const Payload*> all;
  add_if_file(all, input);
  if (files) {
    for (const Payload& content : files->contents) add_if_file(all, content);
  }
  return all;
}

bool TimeNeed::is_met_by(const Node& node) const {
  return node.has_time(std::chrono::seconds(seconds)) ||
         (!parties.empty() && !std::ranges::binary_search(parties, node.party()));
}

const NodeResult* Task::accepted(std::uint32_t rank) const {
  const auto found = std::ranges::find_if(node_results, [rank](const NodeResult& node_result) {
    return node_result.lease.rank == rank && node_result.judgement == Judgement::accepted &&
           !node_result.only_confirms;
  });
  return found == node_results.end() ? nullptr : &*found;
}

const NodeResult* Task::accepted_or_open(std::uint32_t rank) const {
  if (const NodeResult* decided = accepted(rank)) return decided;
  const auto found = std::ranges::find_if(node_results, [rank](const NodeResult& node_result) {
    return node_result.lease.rank == rank && node_result.judgement == Judgement::open;
  });
  return found == node_results.end() ? nullptr : &*found;
}

const CoordinatorRun* Task::coordinator_run(std::uint32_t rank) const {
  const auto found = std::ranges::find(*coordinator_runs, rank, &CoordinatorRun::rank);
  return found == coordinator_runs->end() ? nullptr : &*found;
}

RunResult TaskResult::run_result() const {
  return to_run_result(*this, written ? written->files.size() : 0);
}

bool TaskResult::matches(const TaskResult& other) const {
  // The digest of the files covers their sizes, so there is no need to add those up.
  return agree(to_run_result(*this, 0), to_run_result(other, 0));
}

std::vector<const Payload*> TaskResult::payloads() const {
  std::vector<const Payload*> all;
  add_if_file(all, output);
  if (proof) add_if_file(all, proof->document);
  if (claim) add_if_file(all, claim->state);
  if (written) {
    for (const Payload& content : written->files.contents) add_if_file(all, content);
  }
  return all;
}

const Evidence* Task::evidence() const {
  const TaskResult* given = result();
  return given && given->proof ? &*given->proof : nullptr;
}

const TaskResult* Task::result() const {
  if (assembled) return assembled.get();
  if (spec->requirements.min_nodes > 1) return nullptr;
  const NodeResult* node_result = accepted(0);
  return node_result ? node_result->result.get() : nullptr;
}

bool Task::wants_next() const {
  const TaskResult* const given = result();
  return spec->may_continue() && given && given->exit_code == kNextSegment;
}

const TaskFile* Task::written_file(std::string_view path) const {
  const TaskResult* given = result();
  return given && given->written ? given->written->files.find(path) : nullptr;
}

const TaskResult* Task::last_run() const {
  const TaskResult* given = result();
  return given || status != TaskStatus::failed ? given : aborted_run.get();
}

void require_features(TaskSpec& spec) {
  std::vector<std::string> features;
  // Borrowed files and a segment's state arrive after the task is submitted.
  if (!spec.files && (spec.borrowed || spec.segments)) features.emplace_back(kFilesFeature);
  const auto require = [&features](const RunField& field, const auto& input) {
    if (!field.feature.empty() && protocol::has_content(input))
      features.emplace_back(field.feature);
  };
  for_each_leaf(require, spec.run_inputs());
  const auto& proof = spec.verification.proof;
  if (proof && proof->call) features.emplace_back(kProvedCallsFeature);
  if (features.empty()) return;
  Constraints wanted = *spec.requirements.constraints;
  // These features were set at submission, and cannot be derived from the task.
  for (const std::string_view feature :
       {kMatrixProductFeature, kLargeModulesFeature, kResumeFeature}) {
    if (std::ranges::count(wanted.features, feature) > 0) features.emplace_back(feature);
  }
  wanted.features = std::move(features);
  spec.requirements.constraints = std::move(wanted);
}

}  // namespace vcp::model
