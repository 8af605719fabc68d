// SPDX-License-Identifier: Apache-2.0
#include "instruction_count.hpp"

#include <ucontext.h>

#include <atomic>
#include <csignal>

#include "vcp/base/check.hpp"

namespace vcp::wasm {
namespace {

constexpr std::int64_t kMaxSteps = 1'000'000;

std::atomic<std::int64_t> steps_left = 0;

/// While the trap flag is set, the processor raises SIGTRAP after each instruction.
void count_step(int, siginfo_t*, void* context) {
  constexpr greg_t kTrapFlag = 0x100;
  greg_t& flags = static_cast<ucontext_t*>(context)->uc_mcontext.gregs[REG_EFL];
  flags &= ~kTrapFlag;
  if (steps_left == 0) return;
  --steps_left;
  flags |= kTrapFlag;
}

}  // namespace

std::int64_t count_instructions(const std::function<void()>& work) {
  struct sigaction counting{};
  struct sigaction previous{};
  counting.sa_sigaction = count_step;
  counting.sa_flags = SA_SIGINFO | SA_ONSTACK;
  VCP_CHECK(sigaction(SIGTRAP, &counting, &previous) == 0);
  steps_left = kMaxSteps;
  VCP_CHECK(raise(SIGTRAP) == 0);
  work();
  const std::int64_t steps = kMaxSteps - steps_left.exchange(0);
  VCP_CHECK(sigaction(SIGTRAP, &previous, nullptr) == 0);
  return steps;
}

}  // namespace vcp::wasm
