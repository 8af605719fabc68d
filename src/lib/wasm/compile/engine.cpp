// SPDX-License-Identifier: Apache-2.0
#include "vcp/wasm/engine.hpp"

#include <utility>

#include "artifact.hpp"
#include "compiler_child.hpp"
#include "configuration.hpp"
#include "engine_state.hpp"
#include "run/imports.hpp"
#include "vcp/base/try.hpp"

namespace vcp::wasm {
namespace {

EnginePtr make_engine(MemoryPool& memories) {
  ConfigPtr config = make_configuration(memory_layout());
  allow_rewritten_modules(*config);
  memories.install(*config);
  return EnginePtr(wasm_engine_new_with_config(config.release()));
}

}  // namespace

Result<> load_program(Program& program, const std::shared_ptr<Runtime>& runtime, ModuleInfo info,
                      const Artifact& parts) {
  program.runtime = runtime;
  VCP_TRY_ASSIGN(program.module, load_machine_code(*runtime->engine, parts.machine_code));
  program.info = std::move(info);
  program.instantiation_gas = parts.instantiation_gas;
  program.image = MemoryImage(parts.initial_memory, memory_layout());
  program.offsets = OffsetMap(std::string(parts.offsets));
  if (program.info.abi == Abi::hosted) return {};  // a Session links it later
  wasmtime_instance_pre_t* instance_pre = nullptr;
  if (const ErrorPtr error(wasmtime_linker_instantiate_pre(runtime->linker.get(),
                                                           program.module.get(), &instance_pre));
      error != nullptr) {
    return fail(Code::internal, "the module cannot be linked: " + message(*error));
  }
  program.instance_pre.reset(instance_pre);
  return {};
}

Runtime::Runtime()
    : counters(memory_layout()),
      memories(memory_layout()),
      engine(make_engine(memories)),
      linker(wasmtime_linker_new(engine.get())),
      name(engine_name(memory_layout())) {
  define_imports(*linker);
}

Engine::Engine(std::shared_ptr<State> state) : state_(std::move(state)) {}
Engine::Engine(Engine&&) noexcept = default;
Engine& Engine::operator=(Engine&&) noexcept = default;
Engine::~Engine() = default;

Result<Engine> Engine::create() {
  if (is_compiler_child()) {
    return fail(Code::internal,
                "started as a compiler, but main does not begin with "
                "CompilerProgram::enter");
  }
  return Engine(std::make_shared<State>());
}

const std::string& Engine::name() const { return state_->name; }

Result<std::shared_ptr<const CompiledModule>> Engine::load(ModuleInfo info,
                                                           std::string_view artifact) const {
  VCP_TRY_ASSIGN(const Artifact parts, read_artifact(artifact));
  return load(std::move(info), parts);
}

Result<std::shared_ptr<const CompiledModule>> Engine::load(ModuleInfo info,
                                                           const Artifact& parts) const {
  auto state = std::make_unique<CompiledModule::State>();
  VCP_TRY(load_program(*state, state_, std::move(info), parts));
  return std::shared_ptr<const CompiledModule>(new CompiledModule(std::move(state)));
}

Result<std::shared_ptr<const CompiledModule>> Engine::load_pausable(
    ModuleInfo info, std::string_view artifact, std::string_view binary,
    SecondCopyCompiler compile_second_copy) const {
  VCP_TRY_ASSIGN(const Artifact parts, read_artifact(artifact));
  auto state = std::make_unique<CompiledModule::State>();
  VCP_TRY(load_program(*state, state_, std::move(info), parts));
  state->pausable =
      std::make_unique<PausableProgram>(*state_->engine, binary, std::move(compile_second_copy));
  return std::shared_ptr<const CompiledModule>(new CompiledModule(std::move(state)));
}

CompiledModule::CompiledModule(std::unique_ptr<State> state) : state_(std::move(state)) {}
CompiledModule::~CompiledModule() = default;

const ModuleInfo& CompiledModule::info() const { return state_->info; }

Variant CompiledModule::variant() const {
  return state_->pausable == nullptr ? Variant::ordinary : Variant::pausable;
}

std::size_t CompiledModule::image_bytes() const {
  void* begin = nullptr;
  void* end = nullptr;
  wasmtime_module_image_range(state_->module.get(), &begin, &end);
  return static_cast<std::size_t>(static_cast<char*>(end) - static_cast<char*>(begin)) +
         state_->image.size() + state_->offsets.encoding().size() +
         (state_->pausable == nullptr ? 0 : state_->pausable->plan().module.binary.size());
}

}  // namespace vcp::wasm
