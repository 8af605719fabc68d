// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>

#include "memory/linear_memory.hpp"
#include "run/ticker.hpp"
#include "vcp/wasm/engine.hpp"
#include "wasmtime_api.hpp"

namespace vcp::wasm {

struct Engine::State {
  State();

  MemoryPool memories;  // must outlive `engine`, which must outlive the members below
  EnginePtr engine;
  LinkerPtr linker;
  Ticker ticker;
  std::string name;
};

struct CompiledModule::State {
  std::shared_ptr<Engine::State> engine;
  ModuleInfo info;
  ModulePtr module;
  InstancePrePtr instance_pre;  // null for a hosted module
};

}  // namespace vcp::wasm
