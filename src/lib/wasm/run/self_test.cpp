// SPDX-License-Identifier: Apache-2.0
#include "vcp/wasm/self_test.hpp"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <mutex>
#include <stop_token>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

#include "host/descriptor.hpp"
#include "stack.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/process_limits.hpp"
#include "wasm_stack.hpp"

namespace vcp::wasm {
namespace {

/// The threads that a node needs besides its workers (DNS, activity log, deadlines, a second
/// compiler), and the descriptors besides one compiler's (event loop, connections, files).
constexpr std::uint32_t kOtherThreads = 4;
constexpr int kOtherDescriptors = 20;

/// Returns the binary form of:
/// (module (memory 1)
///   (func (export "f") (param $address i32) (result i32)
///     (drop (memory.grow (i32.const 1)))
///     (i32.store (local.get $address) (i32.const 42))
///     (i32.load (local.get $address))))
std::string_view test_module() {
  using std::string_view_literals::operator""sv;
  return "\0asm\1\0\0\0"
         "\x01\x06\x01\x60\x01\x7f\x01\x7f"
         "\x03\x02\x01\x00"
         "\x05\x03\x01\x00\x01"
         "\x07\x05\x01\x01\x66\x00\x00"
         "\x0a\x15\x01\x13\x00"
         "\x41\x01\x40\x00\x1a"
         "\x20\x00\x41\x2a\x36\x02\x00"
         "\x20\x00\x28\x02\x00\x0b"sv;
}

void sleep_until_stopped(const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait(lock, stop, [] { return false; });
}

Result<std::vector<std::jthread>> hold_threads(std::uint32_t count) {
  std::vector<std::jthread> threads;
  try {
    while (threads.size() < count) threads.emplace_back(sleep_until_stopped);
  } catch (const std::system_error& error) {
    return fail(Code::unavailable, fmt::format("only {} of {} threads could be started: {}",
                                               threads.size(), count, error.what()));
  }
  return threads;
}

Result<std::vector<Descriptor>> hold_descriptors(int count) {
  std::vector<Descriptor> descriptors;
  for (int i = 0; i < count; ++i) {
    if (descriptors.emplace_back(::open("/", O_PATH | O_CLOEXEC)).get() < 0) {
      return fail(Code::unavailable,
                  "cannot open enough files: " + std::generic_category().message(errno));
    }
  }
  return descriptors;
}

std::unexpected<Error> wrong_outcome(const Outcome& outcome) {
  if (outcome.status == RunStatus::node_error) return fail(Code::unavailable, outcome.detail);
  return fail(Code::unavailable,
              fmt::format("a test program ended with {}: {}{}", to_string(outcome.status),
                          outcome.detail, outcome.output));
}

Result<> compile_and_run(const Engine& engine, const Compiler& compiler, const SandboxUse& use) {
  VCP_TRY_ASSIGN(const auto threads, hold_threads(use.threads + kOtherThreads));
  VCP_TRY_ASSIGN(const auto descriptors, hold_descriptors(kOtherDescriptors));
  VCP_TRY_ASSIGN(auto info, inspect(test_module()));
  VCP_TRY_ASSIGN(const auto artifact, compiler.compile(test_module()));
  VCP_TRY_ASSIGN(const auto module, engine.load(std::move(info), artifact));

  const Outcome inside = engine.execute(*module, {.function = "f", .args = "[65536]"});
  if (inside.output != "[42]") return wrong_outcome(inside);
  const Outcome outside = engine.execute(*module, {.function = "f", .args = "[131072]"});
  if (outside.status != RunStatus::trap) return wrong_outcome(outside);

  // Failures are only logged: only training needs the directories, and each run reopens them.
  for (const Directory& directory : use.directories) {
    const Outcome given =
        engine.execute(*module, {.function = "f", .args = "[0]", .directories = {directory}});
    if (given.status == RunStatus::ok) continue;
    spdlog::error("training will fail while {} is unusable: {}", directory.path.string(),
                  given.detail);
  }
  return {};
}

}  // namespace

Result<> test_sandbox(const Engine& engine, const Compiler& compiler, const SandboxUse& use) {
  const Result<> ran = compile_and_run(engine, compiler, use);
  if (ran) return {};
  return fail(Code::unavailable,
              "the sandbox does not work on this machine: " + with_limit_hint(ran.error().message));
}

std::uint64_t memory_for_tasks_mb(std::uint64_t wanted_mb, std::uint32_t threads) {
  const auto spare = spare_memory_bytes();
  if (!spare) return wanted_mb;
  const std::uint64_t stacks =
      std::uint64_t{threads + kOtherThreads} * kThreadStackBytes + threads * wasm_stack_bytes();
  // A quarter is left for machine code, inputs and outputs.
  const std::uint64_t room_mb = ((*spare - std::min(*spare, stacks)) >> 20) * 3 / 4;
  if (room_mb >= wanted_mb) return wanted_mb;
  // Below the default limit, the node would get no tasks, even though most use far less.
  const std::uint64_t least_mb = std::min(wanted_mb, CallLimits{}.memory_bytes >> 20);
  const std::uint64_t offered_mb = std::max(room_mb, least_mb);
  spdlog::warn("there is room for {} MB of tasks, not {} MB, so this node offers {} MB{}", room_mb,
               wanted_mb, offered_mb, describe_limits({Resource::address_space, Resource::data}));
  return offered_mb;
}

}  // namespace vcp::wasm
