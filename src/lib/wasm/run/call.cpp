// SPDX-License-Identifier: Apache-2.0
#include "call.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace vcp::wasm {
namespace {

/// Low enough that the limit plus one still fits in Wasmtime's fuel counter.
constexpr std::uint64_t kMaxGas = std::uint64_t{1} << 62;

wasmtime_error_t* on_epoch(wasmtime_context_t*, void* data, std::uint64_t* ticks,
                           wasmtime_update_deadline_kind_t* kind) {
  auto* call = static_cast<Call*>(data);
  call->check_time();
  if (call->stopped()) return wasmtime_error_new("stopped");
  *ticks = 1;
  *kind = WASMTIME_UPDATE_DEADLINE_CONTINUE;
  return nullptr;
}

}  // namespace

Call::Call(const Invocation& call)
    : invocation(call),
      wasi(call.seed),
      log(call.limits.log_bytes),
      gas_limit_(std::min(call.limits.gas, kMaxGas)),
      deadline_(Clock::now() + call.limits.time) {
  memory.limit_bytes = call.limits.memory_bytes;
  wasi.clock.advance_to(call.clock_ns);
}

void Call::arm(wasmtime_store_t& store, std::size_t table_elements, std::size_t tables) {
  // MemoryPool enforces the real memory limit, because it can detect when the limit is hit.
  constexpr std::int64_t kMemoryBytes = std::int64_t{4} << 30;
  wasmtime_store_limiter(&store, kMemoryBytes, static_cast<std::int64_t>(table_elements), 1,
                         static_cast<std::int64_t>(tables), 1);
  context_ = wasmtime_store_context(&store);
  const ErrorPtr error(wasmtime_context_set_fuel(context_, gas_limit_ + 1));
  wasmtime_context_set_epoch_deadline(context_, 1);
  wasmtime_store_epoch_deadline_callback(&store, on_epoch, this, nullptr);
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
  const std::uint64_t left = fuel_left();
  const bool enough = left > gas;
  const ErrorPtr error(wasmtime_context_set_fuel(context_, enough ? left - gas : 0));
  if (!enough) stop(RunStatus::out_of_gas, {});
  return enough;
}

std::uint64_t Call::fuel_left() const {
  std::uint64_t fuel = 0;
  const ErrorPtr error(wasmtime_context_get_fuel(context_, &fuel));
  return fuel;
}

std::uint8_t* Call::memory_at(std::uint32_t pointer, std::uint64_t size) const {
  const std::uint64_t end = std::uint64_t{pointer} + size;
  return end <= memory.size ? memory.base + pointer : nullptr;
}

}  // namespace vcp::wasm
