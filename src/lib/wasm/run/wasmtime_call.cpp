// SPDX-License-Identifier: Apache-2.0
#include "wasmtime_call.hpp"

#include <fmt/format.h>

#include <utility>

#include "vcp/wasm/process_limits.hpp"

namespace vcp::wasm {
namespace {

CounterPool::Pointer start_counting(CounterPool& pool, std::uint64_t gas_limit) {
  CounterPool::Pointer counters = pool.acquire();
  counters->gas_limit = gas_limit;
  return counters;
}

}  // namespace

WasmtimeCall::WasmtimeCall(const Program& program, const Invocation& call)
    : Call(call),
      deadline_(Clock::now() + call.limits.time),
      counters_(start_counting(program.runtime->counters, gas_limit())),
      watch_(program.runtime->watchdog, deadline_, *counters_),
      on_cancel_(call.stop, Interrupt{counters_.get()}) {
  memory.image = program.info.has_memory ? &program.image : nullptr;
  memory.counters = counters_.get();
  memory.limit_bytes = call.limits.memory_bytes;
}

void WasmtimeCall::check_time() {
  if (memory.host_failed) {
    stop(RunStatus::node_error, {});  // `finish` adds the detail.
  } else if (memory.over_exceptions) {
    stop(RunStatus::out_of_memory, {});
  } else if (invocation.stop.stop_requested()) {
    stop(RunStatus::cancelled, "cancelled while running");
  } else if (const auto& stretch = invocation.stretch;
             stretch && !stretch->pauses_at_once && stretch->hand_over.stop_requested()) {
    stop(RunStatus::paused, {});
  } else if (Clock::now() >= deadline_) {
    stop(RunStatus::timeout,
         fmt::format("not finished after {} ms", invocation.limits.time.count()));
  }
}

void WasmtimeCall::stop_on_full_stack(std::string detail) {
  gas_exact_ = false;
  stop(RunStatus::node_error, std::move(detail));
}

std::uint8_t* WasmtimeCall::memory_at(std::uint32_t pointer, std::uint64_t size) const {
  const std::uint64_t end = std::uint64_t{pointer} + size;
  return end <= memory.size ? memory.base + pointer : nullptr;
}

bool WasmtimeCall::in_memory(std::uint32_t pointer, std::uint64_t size) const {
  return memory_at(pointer, size) != nullptr;
}

std::string_view WasmtimeCall::read(std::uint32_t pointer, std::uint32_t size) const {
  return {buffer_for(pointer, size).data(), size};
}

void WasmtimeCall::write(std::uint32_t pointer, std::string_view bytes) const {
  char* const target = reinterpret_cast<char*>(memory.base + pointer);
  if (target != bytes.data()) bytes.copy(target, bytes.size());
}

std::span<char> WasmtimeCall::buffer_for(std::uint32_t pointer, std::uint32_t size) const {
  return {reinterpret_cast<char*>(memory.base + pointer), size};
}

bool WasmtimeCall::map_input(std::uint32_t pointer, std::string_view bytes) {
  const bool is_mapped = memory.map_input(pointer, bytes);
  if (memory.host_failed) {
    memory.size = 0;  // The host function that is running must not touch the memory again.
    check_time();
  }
  return is_mapped;
}

// A shortage of memory overrides whatever happened before it was detected.
Outcome WasmtimeCall::finish() {
  if (memory.over_exceptions) {
    stop_status_ = RunStatus::out_of_memory;
    stop_detail_ =
        fmt::format("the program's live exceptions use more than {} bytes", kMaxExceptionBytes);
    gas_exact_ = false;
  }
  if (memory.host_failed) {
    stop_status_ = RunStatus::node_error;
    stop_detail_ = "this machine is out of memory, although the task is within its limit" +
                   describe_limits({Resource::address_space, Resource::data});
  } else if (stop_status_ == RunStatus::node_error) {
    stop_detail_ = with_limit_hint(std::move(stop_detail_));
  }
  shortages.memory = memory.over_limit;
  return Call::finish();
}

}  // namespace vcp::wasm
