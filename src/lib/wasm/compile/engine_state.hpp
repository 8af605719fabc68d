// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>

#include "artifact.hpp"
#include "memory/counter_pool.hpp"
#include "memory/linear_memory.hpp"
#include "memory/memory_image.hpp"
#include "pausable_program.hpp"
#include "rewrite/offset_map.hpp"
#include "run/watchdog.hpp"
#include "vcp/wasm/engine.hpp"
#include "wasmtime_api.hpp"

namespace vcp::wasm {

/// Everything that the calls of one process share.
struct Runtime {
  Runtime();

  CounterPool counters;
  MemoryPool memories;  // must outlive `engine`, which must outlive the members below
  EnginePtr engine;
  LinkerPtr linker;
  Watchdog watchdog;
  std::string name;
};

/// A module in machine code, with everything that its calls need.
struct Program {
  std::shared_ptr<Runtime> runtime;
  ModuleInfo info;
  ModulePtr module;
  InstancePrePtr instance_pre;  // null for a hosted module
  std::uint64_t instantiation_gas = 0;
  MemoryImage image;
  OffsetMap offsets;
  std::unique_ptr<PausableProgram> pausable;  // null for an ordinary module
};

/// Does the work of Engine::load on an empty program.
[[nodiscard]] Result<> load_program(Program& program, const std::shared_ptr<Runtime>& runtime,
                                    ModuleInfo info, const Artifact& parts);

struct Engine::State : Runtime {};
struct CompiledModule::State : Program {};

}  // namespace vcp::wasm
