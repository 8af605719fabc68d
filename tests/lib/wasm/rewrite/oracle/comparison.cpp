// SPDX-License-Identifier: Apache-2.0
#include "comparison.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <stdexcept>
#include <string_view>
#include <vector>

#include "adapter.hpp"
#include "lib/wasm/sandbox.hpp"
#include "vcp/wasm/decoder.hpp"
#include "vcp/wasm/session.hpp"

namespace vcp::wasm {
namespace {

using testing::AssertionFailure;
using testing::AssertionResult;
using testing::AssertionSuccess;

/// Compiles a module without keeping it, because the suites have thousands.
std::shared_ptr<const CompiledModule> compile_once(const std::string& binary) {
  const auto artifact = compiler({.threads = 1}).compile(binary);
  if (!artifact) throw std::runtime_error(artifact.error().message);
  return engine().load(inspect(binary).value(), *artifact).value();
}

/// Calls a function with a vector of arguments, for which a session has no overload.
template <class... Taken>
std::optional<std::int32_t> call_step(Session& session, const Step& step, Taken... taken) {
  if constexpr (sizeof...(taken) < kAdapterWords) {
    if (sizeof...(taken) < step.arguments.size()) {
      return call_step(session, step, taken..., step.arguments[sizeof...(taken)]);
    }
  }
  return session.call(step.function, {taken...});
}

Observation observe(const CompiledModule& module, std::span<const Step> steps, std::uint64_t gas,
                    std::size_t memory_bytes) {
  Session session(module, {.gas = gas}, {}, {});
  Observation seen{.memory = std::string(memory_bytes, '\0')};
  for (const Step& step : steps) {
    if (const auto result = call_step(session, step)) seen.results.push_back(*result);
  }
  if (memory_bytes > 0) (void)session.read(0, seen.memory);
  seen.outcome = session.finish();
  return seen;
}

std::string describe_step(const Step& step) {
  return fmt::format("{}({:#x})", step.function, fmt::join(step.arguments, ", "));
}

std::string describe_outcome(const Outcome& outcome) {
  return fmt::format("{}, gas {}, \"{}\"", to_string(outcome.status), outcome.gas_used,
                     outcome.detail);
}

/// Returns true if the instruction at offset `load` is a load, and the one at `user` follows it in
/// straight-line code. On x86-64, Cranelift may merge a load into the instruction that uses it.
bool may_be_merged(std::string_view binary, std::size_t load, std::size_t user) {
  const DecodedModule module = decode(binary).value();
  for (std::uint32_t function = 0; function < module.functions.size(); ++function) {
    const std::vector<Instruction> code = decode_function(module, function).code;
    auto at = std::ranges::find(code, load, &Instruction::offset);
    if (at == code.end()) continue;
    const bool is_vector_load = at->opcode == 0xfd && at->immediate != 0x0b;
    if (!is_vector_load && (at->opcode < 0x28 || at->opcode > 0x35)) return false;
    while (at->offset < user && at->opcode > 0x13) ++at;  // Control instructions come first.
    return at->offset == user;
  }
  return false;
}

/// Returns true if two messages name the same access out of bounds.
bool is_same_access(std::string_view binary, const std::string& expected,
                    const std::string& actual) {
  const std::size_t number = expected.rfind(' ') + 1;
  if (!expected.starts_with("memory access out of bounds in function") ||
      !actual.starts_with(expected.substr(0, number))) {
    return false;
  }
  // Cranelift compiles the oracle's code too, so either side may have merged the load.
  const auto [load, user] =
      std::minmax({std::stoul(expected.substr(number)), std::stoul(actual.substr(number))});
  return may_be_merged(binary, load, user);
}

bool is_same_outcome(std::string_view binary, const Outcome& expected, const Outcome& actual) {
  if (expected.status == RunStatus::stack_overflow) {
    // The sandbox has the deeper stack, so the overflow happens elsewhere or the gas ends first.
    return actual.gas_used == expected.gas_used &&
           (actual.status == RunStatus::stack_overflow || actual.status == RunStatus::out_of_gas);
  }
  if (expected.status == RunStatus::ok) {  // The oracle does not note that memory was refused.
    return actual.status == RunStatus::ok && expected.gas_used == actual.gas_used;
  }
  // The oracle looks for no stack pointer, which a random global can resemble.
  const std::string detail = actual.detail.substr(0, actual.detail.find("; stack overflow: "));
  return expected.status == actual.status && expected.gas_used == actual.gas_used &&
         (expected.detail == detail || is_same_access(binary, expected.detail, detail));
}

/// Compares everything but the words of a trap, which in a browser are the browser's.
AssertionResult agrees_in_browsers(const Observation& wanted, Observation actual) {
  // A browser gives no result for a program that throws very often.
  if (actual.outcome.status == RunStatus::handed_back) return AssertionSuccess();
  // A run that has exceeded the oracle's stack or gas may have come further, or less far.
  const RunStatus status = wanted.outcome.status;
  const bool is_cut_short = status == RunStatus::out_of_gas || status == RunStatus::stack_overflow;
  actual.outcome.detail = wanted.outcome.detail;
  if (!is_same_outcome({}, wanted.outcome, actual.outcome)) {
    return AssertionFailure() << fmt::format("the browser variant gives {} instead of {}",
                                             describe_outcome(actual.outcome),
                                             describe_outcome(wanted.outcome));
  }
  if (!is_cut_short && wanted.results != actual.results) {
    return AssertionFailure() << fmt::format("the browser variant returns {} instead of {}",
                                             fmt::join(actual.results, ", "),
                                             fmt::join(wanted.results, ", "));
  }
  if (wanted.memory.empty() || wanted.memory == actual.memory) return AssertionSuccess();
  return AssertionFailure() << "the browser variant leaves another memory";
}

}  // namespace

Comparison::Comparison(const std::string& binary, std::uint64_t gas)
    : oracle_(binary), browser_(binary), module_(compile_once(binary)), gas_(gas) {}

AssertionResult Comparison::agrees(std::span<const Step> steps) const {
  const Observation ample = expected(steps);
  const std::uint64_t used = ample.outcome.gas_used;
  AssertionResult same = agrees_at(steps, gas_);
  if (same && used < gas_) same = agrees_at(steps, used);
  if (same && used < gas_ && used > 0) same = agrees_at(steps, used - 1);
  return same && !ample.memory.empty() ? agrees_on_memory(steps, ample.memory) : same;
}

AssertionResult Comparison::agrees_at_each_limit(const Step& step) const {
  constexpr std::uint64_t kNear = 24;
  const std::span steps(&step, 1);
  // Instantiation has the same cost for every call, so the small limits begin there.
  const std::uint64_t first = expected({}).outcome.gas_used;
  const std::uint64_t used = expected(steps).outcome.gas_used;
  AssertionResult same = agrees(steps);
  for (std::uint64_t i = 0; same && i < kNear && first + i < used; ++i) {
    same = agrees_at(steps, first + i);
    if (same && used < gas_ && used - i > first + kNear) same = agrees_at(steps, used - i - 1);
  }
  return same;
}

AssertionResult Comparison::agrees_on_script(std::span<const Step> steps) const {
  if (expected({}).outcome.status != RunStatus::ok) return agrees({});
  AssertionResult same = AssertionSuccess();
  while (same && !steps.empty()) {
    const std::size_t returned = expected(steps).results.size();
    // A trap hides the memory and often the gas, so the calls before it are also compared alone.
    if (returned > 0) same = agrees(steps.first(returned));
    if (same && returned < steps.size()) same = agrees(steps.first(returned + 1));
    steps = steps.subspan(std::min(returned + 1, steps.size()));
  }
  return same;
}

AssertionResult Comparison::agrees_at(std::span<const Step> steps, std::uint64_t gas) const {
  const Observation wanted = oracle_.run(steps, gas);
  const Observation actual = observe(*module_, steps, gas, 0);
  for (std::size_t i = 0; i < std::min(wanted.results.size(), actual.results.size()); ++i) {
    if (wanted.results[i] == actual.results[i]) continue;
    return AssertionFailure() << fmt::format("{} returns {:#x} instead of {:#x}",
                                             describe_step(steps[i]),
                                             static_cast<std::uint32_t>(actual.results[i]),
                                             static_cast<std::uint32_t>(wanted.results[i]));
  }
  const bool same_calls_return = wanted.results.size() == actual.results.size() ||
                                 wanted.outcome.status == RunStatus::out_of_gas;
  if (same_calls_return && is_same_outcome(oracle_.binary(), wanted.outcome, actual.outcome)) {
    return agrees_in_browsers(wanted, browser_.run(steps, gas)) << " with a limit of " << gas;
  }
  return AssertionFailure() << fmt::format(
             "{} with a limit of {}\n  oracle: {} of {} calls return; {}\n  sandbox: {} return; {}",
             steps.empty() ? "instantiation" : describe_step(steps.back()), gas,
             wanted.results.size(), steps.size(), describe_outcome(wanted.outcome),
             actual.results.size(), describe_outcome(actual.outcome));
}

/// Reading the memory costs gas, so this takes a separate run.
AssertionResult Comparison::agrees_on_memory(std::span<const Step> steps,
                                             const std::string& expected) const {
  const Observation actual = observe(*module_, steps, gas_ + expected.size(), expected.size());
  if (actual.outcome.status != RunStatus::ok) return AssertionFailure() << actual.outcome.detail;
  if (actual.memory == expected) return AssertionSuccess();
  const auto differs = std::ranges::mismatch(expected, actual.memory).in1 - expected.begin();
  const std::size_t line = static_cast<std::size_t>(differs) / 16 * 16;
  const auto bytes = [line](const std::string& memory) {
    return fmt::format("{:02x}", fmt::join(std::span(as_bytes(memory) + line, 16), " "));
  };
  return AssertionFailure() << fmt::format(
             "after {}, the memory differs at {}\n   oracle: {}\n  sandbox: {}",
             steps.empty() ? "instantiation" : describe_step(steps.back()), line, bytes(expected),
             bytes(actual.memory));
}

}  // namespace vcp::wasm
