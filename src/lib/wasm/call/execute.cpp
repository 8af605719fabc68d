// SPDX-License-Identifier: Apache-2.0
#include "execute.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "wasi/wasi.hpp"

namespace vcp::wasm {
namespace {

/// Runs one invocation according to the module's ABI.
class Execution {
 public:
  Execution(Call& call, const ModuleInfo& info, ProgramInstance& instance)
      : call_(call), info_(info), instance_(instance) {}

  void run() {
    if (!call_.stopped()) open_tree(call_);
    if (!call_.stopped() && instance_.instantiate() && initialize()) call_function();
  }

 private:
  using Values = std::vector<ScalarBits>;

  bool initialize() {
    Values none;
    return !info_.has_initialize || info_.abi == Abi::wasi_command ||
           instance_.call("_initialize", none);
  }

  void call_function() {
    const Invocation& invocation = call_.invocation;
    if (is_scalar_call(info_, invocation.function)) {
      call_scalar(invocation.function);
    } else if (info_.abi == Abi::reactor) {
      call_reactor();
    } else {
      Values none;
      (void)instance_.call("_start", none);
    }
  }

  /// Calls a scalar function. The arguments must have passed check_call.
  void call_scalar(std::string_view name) {
    const FunctionType& type = *info_.function(name);
    Values values = parse_arguments(type, call_.invocation.args).value();
    values.resize(std::max(type.params.size(), type.results.size()));
    if (!instance_.call(name, values)) return;
    set_output(results_to_json(type, std::span(values).first(type.results.size())));
  }

  void call_reactor() {
    const std::string_view input = call_.invocation.input;
    if (input.size() > UINT32_MAX) {
      return call_.stop(RunStatus::out_of_memory, "the input is larger than 4 GiB");
    }
    const auto size = static_cast<std::uint32_t>(input.size());
    const auto pointer = allocate(size);
    if (!pointer) return;
    Values values{*pointer, size};
    if (!instance_.call("run", values)) return;
    take_result(static_cast<std::uint32_t>(values[0] >> 32), static_cast<std::uint32_t>(values[0]));
  }

  /// Calls the module's `alloc`, copies the input to the new buffer, and returns its address.
  std::optional<std::uint32_t> allocate(std::uint32_t size) {
    Values values{size};
    if (!instance_.call("alloc", values)) return std::nullopt;
    const auto pointer = static_cast<std::uint32_t>(values[0]);
    if (!call_.in_memory(pointer, size)) {
      trap("alloc returned a buffer that is out of bounds");
      return std::nullopt;
    }
    if (!call_.charge(size)) return std::nullopt;
    call_.write(pointer, call_.invocation.input);
    return pointer;
  }

  void take_result(std::uint32_t pointer, std::uint32_t size) {
    if (!call_.in_memory(pointer, size)) return trap("run returned a buffer that is out of bounds");
    if (call_.charge(size) && fits_output(size)) call_.output = call_.read(pointer, size);
  }

  void set_output(std::string bytes) {
    if (fits_output(bytes.size())) call_.output = std::move(bytes);
  }

  /// Stops the call and returns false if output of this size is too large.
  bool fits_output(std::size_t size) {
    const std::size_t limit = call_.invocation.limits.output_bytes;
    if (size <= limit) return true;
    call_.stop(RunStatus::output_too_large,
               fmt::format("the output is {} bytes long; at most {} are allowed", size, limit));
    return false;
  }

  void trap(std::string detail) { call_.stop(RunStatus::trap, std::move(detail)); }

  Call& call_;
  const ModuleInfo& info_;
  ProgramInstance& instance_;
};

/// Returns the reason why a call cannot have checkpoints, or "" if it can or wants none.
std::string_view stretch_problem(const ModuleInfo& info, const Invocation& invocation) {
  if (!invocation.stretch) return {};
  if (info.abi != Abi::wasi_command || is_scalar_call(info, invocation.function)) {
    return "checkpoints need a WASI command, not an exported function";
  }
  if (!invocation.directories.empty()) {
    return "checkpoints cannot be combined with shared directories, which no state holds";
  }
  return invocation.stretch->interval_gas == 0 ? "the interval of checkpoints must not be 0" : "";
}

}  // namespace

std::optional<Outcome> check_preconditions(const ModuleInfo& info, const Invocation& invocation) {
  Outcome outcome;
  if (const auto checked = check_call(info, invocation.function, invocation.args); !checked) {
    outcome.status = RunStatus::module_invalid;
    outcome.detail = checked.error().message;
  } else if (const std::string_view problem = stretch_problem(info, invocation); !problem.empty()) {
    outcome.status = RunStatus::module_invalid;
    outcome.detail = problem;
  } else if (info.memory_min_bytes > invocation.limits.memory_bytes) {
    outcome.status = RunStatus::out_of_memory;
    outcome.detail = fmt::format("the module's initial memory is {} bytes; the limit is {}",
                                 info.memory_min_bytes, invocation.limits.memory_bytes);
  } else {
    return std::nullopt;
  }
  return outcome;
}

void execute_call(Call& call, const ModuleInfo& info, ProgramInstance& instance) {
  Execution(call, info, instance).run();
}

}  // namespace vcp::wasm
