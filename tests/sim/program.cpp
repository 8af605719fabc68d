// SPDX-License-Identifier: Apache-2.0
#include "program.hpp"

#include <utility>

namespace vcp::sim {
namespace {

model::WrittenFiles one_file(std::string path, const std::string& text) {
  model::WrittenFiles written;
  written.files.list.push_back({.path = std::move(path),
                                .content = 0,
                                .offset = 0,
                                .size = text.size(),
                                .sha256 = sha256(text)});
  written.files.contents.push_back({.bytes = text, .content = {}, .size = text.size()});
  written.sha256 = written.files.sha256();
  return written;
}

/// Programs that are run in segments want up to four, and count them in a file.
void end_segment(const model::TaskSpec& spec, scheduler::Report& report) {
  const model::TaskFile* before = spec.files ? spec.files->find("state/count") : nullptr;
  const std::uint64_t count = (before ? before->size : 0) + 1;
  const bool goes_on = count <= sha256(spec.input.bytes).bytes[1] % 4U;
  if (goes_on && spec.may_continue()) report.result.exit_code = model::kNextSegment;
  report.result.written = one_file("count", std::string(count, 'x'));
  report.result.segment = model::Segment{.clock_ns = spec.segment->clock_ns + count};
}

scheduler::Report run_without_gas(const model::Task& task, std::uint32_t rank, Engine engine) {
  scheduler::Report report = successful_run(task, rank);
  const scheduler::Report overflow = failed_with(report, RunStatus::stack_overflow);
  // Few programs fail, and then each of their ranks does.
  switch (sha256(task.spec->input.bytes).bytes[0] % 16) {
    case 0:
      return failed_with(report, RunStatus::trap);
    case 1:
      report.outcome = RunStatus::exit_code;
      report.result.exit_code = 1;
      return report;
    case 2:
      return engine == Engine::future ? report : overflow;
    case 3:
      return engine == Engine::old || engine == Engine::old_without_fma ? overflow : report;
    case 4:
      return engine == Engine::old_without_fma ? with_output(report, "another NaN") : report;
    default:
      return report;
  }
}

}  // namespace

std::string name_of(Engine engine) {
  // The scheduler takes the first for an engine of ours, and the others for those of strangers.
  constexpr std::array kNames{"wasmtime-sim/0123456789abcdef/x86_64/rules-1",
                              "sim/x86_64+sse4.1+fma", "sim/x86_64+sse4.1", "sim/aarch64/rules-2"};
  return kNames[std::to_underlying(engine)];
}

scheduler::Report successful_run(const model::Task& task, std::uint32_t rank) {
  scheduler::Report report;
  report.task = task.id;
  report.rank = rank;
  const model::TaskSpec& spec = *task.spec;
  std::string output = "truth of " + spec.input.bytes + "/" + std::to_string(rank);
  if (spec.segments) {
    end_segment(spec, report);
  } else if (spec.keeps_files()) {
    report.result.written = model::WrittenFiles();
    if (spec.files) output += " and " + spec.files->sha256().to_string();
  }
  return with_output(std::move(report), std::move(output));
}

scheduler::Report run_program(const model::Task& task, std::uint32_t rank, Engine engine) {
  scheduler::Report report = run_without_gas(task, rank, engine);
  if (engine == Engine::future) report.result.gas_used += 7;
  return report;
}

scheduler::Report failed_with(const scheduler::Report& run, RunStatus outcome) {
  scheduler::Report report;
  report.task = run.task;
  report.rank = run.rank;
  report.outcome = outcome;
  return with_output(std::move(report), "");
}

scheduler::Report with_output(scheduler::Report report, std::string output) {
  // The file repeats the output, so that a lie reaches the tasks that read it.
  if (report.result.written && !report.result.segment)
    report.result.written = one_file("out", output);
  report.result.output_sha256 = sha256(output);
  report.result.output.size = output.size();
  report.result.output.bytes = std::move(output);
  return report;
}

}  // namespace vcp::sim
