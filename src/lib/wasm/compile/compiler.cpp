// SPDX-License-Identifier: Apache-2.0
#include "vcp/wasm/compiler.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <csignal>
#include <ctime>
#include <thread>
#include <utility>

#include "child_process.hpp"
#include "compiler_child.hpp"
#include "decode/foreign.hpp"
#include "portable_compiler.hpp"
#include "run/process_setup.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/process_limits.hpp"

namespace vcp::wasm {
namespace {

/// The CPU time allowed on the reference machine (see kReferenceSeconds): a base amount plus an
/// amount per MiB. Modules from ordinary toolchains need far less.
constexpr double kBaseSeconds = 60;
constexpr double kSecondsPerMiB = 20;

constexpr std::chrono::seconds kMinDeadline{180};

constexpr std::uint64_t kBaseMemory = std::uint64_t{4} << 30;
constexpr std::uint64_t kMemoryPerByte = 64;

/// Inputs up to this size compile in less time than it takes to benchmark the machine.
constexpr std::size_t kTinyBytes = 256;

constexpr std::chrono::milliseconds kRetryDelay{100};

/// The number of iterations in the benchmark, and how long they take on the reference machine.
constexpr int kSteps = 10'000'000;
constexpr double kReferenceSeconds = 0.02;

/// Returns the CPU time that this thread has used.
double thread_seconds() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) / 1e9;
}

/// Returns how many times slower this machine is than the reference machine; at least 1.
double slowness() {
  static const double kMeasured = [] {
    const double start = thread_seconds();
    std::uint64_t x = 1;
    for (int i = 0; i < kSteps; ++i) {  // xorshift: each step depends on the previous one
      x ^= x << 13;
      x ^= x >> 7;
      x ^= x << 17;
    }
    const double seconds = thread_seconds() - start;
    // x is never 0, but using it keeps the loop from being optimized away.
    return x == 0 ? 1 : std::max(1.0, seconds / kReferenceSeconds);
  }();
  return kMeasured;
}

/// Replaces the limits that are 0 with the defaults for an input of this size.
CompileLimits with_defaults(CompileLimits limits, std::size_t bytes) {
  if (limits.cpu.count() == 0) limits.cpu = compile_time(bytes);
  if (limits.wall.count() == 0) limits.wall = std::max(kMinDeadline, 3 * limits.cpu);
  if (limits.memory_bytes == 0) limits.memory_bytes = kBaseMemory + kMemoryPerByte * bytes;
  return limits;
}

bool is_crash(int signal) {
  return signal == SIGABRT || signal == SIGSEGV || signal == SIGBUS || signal == SIGILL ||
         signal == SIGTRAP;
}

bool failed_to_allocate(const ChildResult& result) {
  return result.signal == SIGABRT &&
         (result.message.contains("memory allocation of") || result.message.contains("bad_alloc"));
}

/// Returns true if the child inherits a lower memory limit than the one it sets for itself.
bool inherits_less_memory(const CompileLimits& limits) {
  return std::min(limit_on(Resource::address_space).value_or(UINT64_MAX),
                  limit_on(Resource::data).value_or(UINT64_MAX)) < limits.memory_bytes;
}

/// Returns true if a retry would end the same way, because the child either reached a result or
/// exceeded one of its own limits.
bool is_final(const ChildResult& result, const CompileLimits& limits) {
  if (result.timed_out || result.wrote_too_much || result.signal == SIGXCPU) return true;
  if (failed_to_allocate(result)) return !inherits_less_memory(limits);
  return result.signal == 0 && (result.exit_code == 0 || result.exit_code == kRefusedExitCode);
}

/// Returns the error code for an exceeded limit. If compilation hit it, another machine may
/// succeed. Parsing and validation are so cheap that the module is at fault, unless `this_machine`
/// indicates that an inherited limit was hit.
Code code_for_limit(CompilerTask task, bool this_machine) {
  if (task == CompilerTask::compile || task == CompilerTask::compile_pausable ||
      task == CompilerTask::compile_second_copy || task == CompilerTask::compile_portable) {
    return Code::too_large;
  }
  return this_machine ? Code::unavailable : Code::invalid;
}

std::unexpected<Error> explain_crash(const ChildResult& result, CompilerTask task,
                                     const CompileLimits& limits) {
  if (inherits_less_memory(limits)) {
    return fail(
        code_for_limit(task, true),
        fmt::format("the compiler gave up, probably for lack of memory{}: {}",
                    describe_limits({Resource::address_space, Resource::data}), result.message));
  }
  if (std::string named = with_limit_hint(result.message);
      named != result.message && !failed_to_allocate(result)) {
    return fail(Code::unavailable, "the compiler gave up: " + named);
  }
  return fail(
      code_for_limit(task, failed_to_allocate(result)),
      fmt::format("the compiler gave up; it may have needed more than {} bytes of memory: {}",
                  limits.memory_bytes, result.message));
}

/// Returns the error for a compiler process that failed.
std::unexpected<Error> explain(const ChildResult& result, CompilerTask task,
                               const CompileLimits& limits) {
  if (result.exit_code == kRefusedExitCode) return fail(Code::invalid, result.message);
  if (result.timed_out) {
    return fail(Code::unavailable,
                fmt::format("compilation was killed after {} s", limits.wall.count()));
  }
  if (result.wrote_too_much) {
    return fail(code_for_limit(task, false),
                fmt::format("the machine code is larger than {} bytes", limits.artifact_bytes));
  }
  if (result.signal == SIGXCPU) {
    const auto own = static_cast<std::uint64_t>(limits.cpu.count());
    const std::uint64_t seconds = std::min(own, limit_on(Resource::processor_time).value_or(own));
    return fail(code_for_limit(task, seconds < own),
                fmt::format("compilation needs more than {} s of processor time{}", seconds,
                            describe_limits({Resource::processor_time})));
  }
  if (is_crash(result.signal)) return explain_crash(result, task, limits);
  const std::string how =
      result.signal == 0 ? fmt::format("ended with code {}: {}", result.exit_code, result.message)
                         : fmt::format(
                               "was killed by signal {}, perhaps because the machine or its "
                               "control group is out of memory",
                               result.signal);
  return fail(Code::unavailable, "the compiler process " + how +
                                     describe_limits({Resource::address_space, Resource::data,
                                                      Resource::processor_time}));
}

Result<std::string> run(const CompilerProgram& program, const CompileLimits& asked,
                        CompilerTask task, std::string_view input, const std::stop_token& stop) {
  // A pausable module has about twice the code, so it gets the limits of one of twice the size.
  const std::size_t growth = task == CompilerTask::compile_pausable ? 2 : 1;
  CompileLimits limits = with_defaults(asked, growth * input.size());
  const auto attempt = [&] {
    return run_child({.program = program.path(),
                      .arguments = child_arguments(task, limits, input.size()),
                      .environment = child_environment(limits),
                      .input = input,
                      .timeout = limits.wall,
                      // The output also holds the module's data.
                      .output_bytes = limits.artifact_bytes + input.size()},
                     stop);
  };
  auto result = attempt();
  if (!stop.stop_requested() && !(result && is_final(*result, limits))) {
    // The child was killed externally, or ran short of threads or memory. Retry with one thread,
    // which needs the fewest resources.
    std::this_thread::sleep_for(kRetryDelay);
    limits.threads = 1;
    result = attempt();
  }
  if (stop.stop_requested()) return fail(Code::unavailable, "compilation was stopped");
  if (!result) return fail(Code::unavailable, with_limit_hint(std::move(result.error().message)));
  if (result->signal != 0 || result->exit_code != 0) return explain(*result, task, limits);
  return std::move(result->output);
}

}  // namespace

std::chrono::seconds compile_time(std::size_t module_bytes) {
  const double mebibytes = static_cast<double>(module_bytes) / (1 << 20);
  const double factor = module_bytes <= kTinyBytes ? 1 : slowness();
  return std::chrono::seconds(std::lround(factor * (kBaseSeconds + kSecondsPerMiB * mebibytes)));
}

CompilerProgram CompilerProgram::enter(int argc, char** argv) {
  if (is_compiler_child()) run_compiler_child(argc, argv);
  prepare_process();
  return CompilerProgram("/proc/self/exe");
}

CompilerProgram CompilerProgram::at(std::string path) { return CompilerProgram(std::move(path)); }

Compiler::Compiler(CompilerProgram program, CompileLimits limits)
    : program_(std::move(program)), limits_(limits) {}

Result<std::string> Compiler::compile(std::string_view binary, const std::stop_token& stop,
                                      Variant variant) const {
  const auto task =
      variant == Variant::pausable ? CompilerTask::compile_pausable : CompilerTask::compile;
  auto artifact = run(program_, limits_, task, binary, stop);
  if (artifact && artifact->empty()) {
    return fail(Code::unavailable, "the compiler process wrote no machine code");
  }
  return artifact;
}

Result<std::string> compile_portable(const CompilerProgram& program, std::string_view binary) {
  // No task is waiting, and an image for another architecture may be built in a slow emulator.
  constexpr int kEmulationSlowdown = 30;
  const CompileLimits limits{.cpu = kEmulationSlowdown * compile_time(binary.size())};
  return run(program, limits, CompilerTask::compile_portable, binary, {});
}

Result<std::string> Compiler::compile_second_copy(std::string_view binary,
                                                  const std::stop_token& stop) const {
  return run(program_, limits_, CompilerTask::compile_second_copy, binary, stop);
}

Result<> Compiler::validate(std::string_view binary, Variant variant) const {
  const auto task =
      variant == Variant::pausable ? CompilerTask::validate_pausable : CompilerTask::validate;
  VCP_TRY(run(program_, limits_, task, binary, {}));
  return {};
}

Result<std::string> Compiler::wat_to_wasm(std::string_view text) const {
  if (text.size() > limits_.wat_bytes) {
    return fail(Code::too_large, fmt::format("the text is {} bytes long; at most {} are allowed",
                                             text.size(), limits_.wat_bytes));
  }
  if (std::string foreign = describe_foreign(text); !foreign.empty()) {
    return fail(Code::invalid, std::move(foreign));
  }
  return run(program_, limits_, CompilerTask::wat_to_wasm, text, {});
}

}  // namespace vcp::wasm
