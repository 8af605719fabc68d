// SPDX-License-Identifier: Apache-2.0
#include "call.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "files/file_tree.hpp"
#include "rewrite/counters.hpp"
#include "vcp/base/text/released_words.hpp"

namespace vcp::wasm {
namespace {

/// Low enough that the count cannot overflow between two checks.
constexpr std::uint64_t kMaxGas = std::uint64_t{1} << 62;

/// Returns whether the call is a segment, which has /state instead of /out.
bool is_segment(const Invocation& invocation) {
  return invocation.output_directory && invocation.output_directory->path != "out";
}

}  // namespace

Call::Call(const Invocation& call)
    : invocation(call),
      wasi(call.seed),
      log(call.limits.log_bytes),
      gas_limit_(std::min(call.limits.gas, kMaxGas)) {
  wasi.clock.advance_to(call.clock_ns);
}

void Call::stop(RunStatus status, std::string detail) {
  if (stopped()) return;
  stop_status_ = status;
  stop_detail_ = std::move(detail);
}

void Call::stop_on_trap(TrapKind kind, bool is_over_memory_limit, std::string description) {
  // The module does not save its count before an instruction that the processor may refuse.
  gas_exact_ = kind == TrapKind::unreachable || kind == TrapKind::uncaught_exception;
  // Programs typically end in one of the first three ways after a failed allocation.
  if (!is_over_memory_limit || kind == TrapKind::other) {
    return stop(RunStatus::trap, std::move(description));
  }
  stop(RunStatus::out_of_memory,
       fmt::format("{}, after the program hit its memory limit of {} bytes", description,
                   invocation.limits.memory_bytes));
}

void Call::examine_stack(std::int32_t pointer) {
  // A function that calls no other may use this many bytes below the pointer without moving it.
  constexpr std::int32_t kRedZoneBytes = 128;
  shortages.stack =
      pointer < 0 ? !in_memory(static_cast<std::uint32_t>(pointer), 0) : pointer < kRedZoneBytes;
}

void Call::stop_on_failed_check(std::string_view place) {
  if (gas_used() >= gas_limit_) return stop(RunStatus::out_of_gas, {});
  gas_exact_ = false;
  stop(RunStatus::stack_overflow,
       fmt::format("call stack exhausted{}: calls may nest {} deep", place, kMaxCallDepth));
}

bool Call::charge(std::uint64_t gas) {
  std::uint64_t& used = gas_used();
  const bool enough = used <= gas_limit_ && gas <= gas_limit_ - used;
  used = enough ? used + gas : gas_limit_ + 1;
  if (!enough) stop(RunStatus::out_of_gas, {});
  return enough;
}

std::string_view Call::timeout_hint() const {
  // Many programs read the clock a few times only to print how long they took.
  constexpr std::uint64_t kManyReads = 20;
  if (clock_reads_ < kManyReads || invocation.running_clock || is_segment(invocation)) return {};
  return kNoRunningClockDetail;
}

Outcome Call::finish() {
  Outcome outcome;
  outcome.status = stop_status_.value_or(RunStatus::ok);
  outcome.detail = std::move(stop_detail_);
  settle_gas(outcome);
  outcome.exit_code = wasi.exit_code;
  outcome.clock_ns = wasi.clock.elapsed_ns();
  if (outcome.status == RunStatus::exit_code) {
    outcome.detail = fmt::format("the program exited with code {}", outcome.exit_code);
  }
  outcome.detail += describe_shortages(shortages, outcome.status, invocation);
  if (outcome.status == RunStatus::timeout && !timeout_hint().empty()) {
    outcome.detail.append("; ").append(timeout_hint());
  }
  take_files(outcome);
  warn_of_discarded_result(outcome);
  if (outcome.status == RunStatus::ok || outcome.status == RunStatus::exit_code) {
    outcome.output = std::move(output);
  } else if (invocation.keeps_partial) {
    outcome.output = std::move(output);
    take_partial_files(outcome);
  }
  KeptLog kept = std::move(log).take();
  outcome.log = std::move(kept.text);
  outcome.log_truncated = kept.omitted > 0;
  outcome.log_cut_at = kept.cut_at;
  outcome.log_omitted = kept.omitted;
  return outcome;
}

/// Collects the files in the output directory, if there is one and the program exited normally.
void Call::take_files(Outcome& outcome) {
  const bool ended = outcome.status == RunStatus::ok || outcome.status == RunStatus::exit_code;
  if (!ended || !invocation.output_directory || !wasi.files) return;
  auto written = wasi.files->written();
  if (written) {
    outcome.files = std::make_shared<const OutputFiles>(std::move(*written));
  } else {
    const bool is_too_large = written.error().code == Code::too_large;
    outcome.status = is_too_large ? RunStatus::output_too_large : RunStatus::node_error;
    outcome.detail = std::move(written.error().message);
  }
}

/// Collects the files of a program that has not exited, without changing how the call has ended.
void Call::take_partial_files(Outcome& outcome) {
  if (!invocation.output_directory || !wasi.files) return;
  FileTree::UnfinishedOutput found = wasi.files->written_so_far();
  std::vector<OutputFiles::File> files;
  for (auto& [path, file] : found.files) {
    if (auto content = file->detach()) files.push_back({std::move(path), std::move(*content)});
  }
  outcome.files_omitted = found.omitted + found.files.size() - files.size();
  outcome.files = std::make_shared<const OutputFiles>(std::move(files));
}

/// Ends the log with a warning if the program may have left a result outside /out. Clients can see
/// for themselves that a program has kept no file at all, and warn of that.
void Call::warn_of_discarded_result(const Outcome& outcome) {
  if (outcome.status != RunStatus::ok || !outcome.files || outcome.files->count() == 0) return;
  if (is_segment(invocation)) return;
  const std::string path = wasi.files->discarded_result();
  if (path.empty()) return;
  const std::string written = LogBuffer(log).take().text;
  if (!written.empty() && !written.ends_with('\n')) log.append("\n");
  log.append(fmt::format(
      "warning: {} was discarded; write results under /out, and temporary files under /tmp\n",
      path));
}

/// Computes the gas used. The module checks the limit only at some instructions, so a count above
/// it means out of gas, however the program ended. If the count is not exact, the whole limit is
/// charged.
void Call::settle_gas(Outcome& outcome) {
  const std::uint64_t limit = gas_limit();
  const bool is_over = gas_used() > limit;
  outcome.gas_used = !gas_exact_ || is_over ? limit : gas_used();
  const bool ended_by_program =
      outcome.status == RunStatus::ok || outcome.status == RunStatus::exit_code ||
      outcome.status == RunStatus::trap || outcome.status == RunStatus::out_of_memory;
  if (outcome.status == RunStatus::out_of_gas || (is_over && gas_exact_ && ended_by_program)) {
    outcome.status = RunStatus::out_of_gas;
    outcome.detail = fmt::format("the gas limit of {} is used up", limit);
    outcome.gas_used = limit;
  }
}

}  // namespace vcp::wasm
