// SPDX-License-Identifier: Apache-2.0
#include "ticker.hpp"

#include <utility>

namespace vcp::wasm {

Ticker::Ticker(wasm_engine_t& engine)
    : engine_(engine), thread_([this](const std::stop_token& stop) { loop(stop); }) {}

Ticker::~Ticker() = default;

void Ticker::loop(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  while (changed_.wait(lock, stop, [this] { return ticking_; })) {
    changed_.wait_for(lock, stop, kPeriod, [] { return false; });
    wasmtime_engine_increment_epoch(&engine_);
    ticking_ = running_ > 0;
  }
}

Ticker::Running::Running(Ticker& ticker) : ticker_(ticker) {
  const std::lock_guard lock(ticker_.mutex_);
  ++ticker_.running_;
  if (!std::exchange(ticker_.ticking_, true)) ticker_.changed_.notify_one();
}

Ticker::Running::~Running() {
  const std::lock_guard lock(ticker_.mutex_);
  --ticker_.running_;
}

}  // namespace vcp::wasm
