// SPDX-License-Identifier: Apache-2.0
#include "call.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace vcp::wasm {
namespace {

/// Low enough that the count cannot overflow between two checks.
constexpr std::uint64_t kMaxGas = std::uint64_t{1} << 62;

CounterPool::Pointer start_counting(CounterPool& pool, std::uint64_t gas_limit) {
  CounterPool::Pointer counters = pool.acquire();
  counters->gas_limit = gas_limit;
  return counters;
}

}  // namespace

Call::Call(const Program& program, const Invocation& call)
    : invocation(call),
      wasi(call.seed),
      log(call.limits.log_bytes),
      gas_limit_(std::min(call.limits.gas, kMaxGas)),
      deadline_(Clock::now() + call.limits.time),
      counters_(start_counting(program.runtime->counters, gas_limit_)),
      watch_(program.runtime->watchdog, deadline_, *counters_),
      on_cancel_(call.stop, Interrupt{counters_.get()}) {
  memory.image = program.info.has_memory ? &program.image : nullptr;
  memory.counters = counters_.get();
  memory.limit_bytes = call.limits.memory_bytes;
  wasi.clock.advance_to(call.clock_ns);
}

void Call::stop(RunStatus status, std::string detail) {
  if (stopped()) return;
  stop_status_ = status;
  stop_detail_ = std::move(detail);
}

void Call::check_time() {
  if (memory.host_failed) {
    stop(RunStatus::node_error, {});  // Run::finish adds the detail.
  } else if (memory.over_exceptions) {
    stop(RunStatus::out_of_memory, {});
  } else if (invocation.stop.stop_requested()) {
    stop(RunStatus::cancelled, "cancelled while running");
  } else if (Clock::now() >= deadline_) {
    stop(RunStatus::timeout,
         fmt::format("not finished after {} ms", invocation.limits.time.count()));
  }
}

bool Call::charge(std::uint64_t gas) {
  std::uint64_t& used = counters_->gas_used;
  const bool enough = used <= gas_limit_ && gas <= gas_limit_ - used;
  used = enough ? used + gas : gas_limit_ + 1;
  if (!enough) stop(RunStatus::out_of_gas, {});
  return enough;
}

std::uint8_t* Call::memory_at(std::uint32_t pointer, std::uint64_t size) const {
  const std::uint64_t end = std::uint64_t{pointer} + size;
  return end <= memory.size ? memory.base + pointer : nullptr;
}

}  // namespace vcp::wasm
