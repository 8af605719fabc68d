// SPDX-License-Identifier: Apache-2.0
#include "artifact.hpp"

#include "vcp/wasm/process_limits.hpp"
#include "vcp/wasm/sections.hpp"

namespace vcp::wasm {
namespace {

void append_sized(std::string& out, std::string_view bytes) {
  append_unsigned(out, bytes.size());
  out.append(bytes);
}

}  // namespace

std::string artifact_header(const RewrittenModule& module) {
  std::string header;
  append_unsigned(header, module.instantiation_gas);
  append_sized(header, module.offsets.encoding());
  append_unsigned(header, module.initial_memory.size());
  for (const auto& [address, bytes] : module.initial_memory) {
    append_unsigned(header, address);
    append_sized(header, bytes);
  }
  return header;
}

Result<Artifact> read_artifact(std::string_view bytes) {
  try {
    Reader in(bytes);
    Artifact artifact;
    artifact.instantiation_gas = in.u64();
    artifact.offsets = in.take(in.u32());
    artifact.initial_memory.resize(in.count("pieces of memory", bytes.size(), 2));
    for (MemoryPiece& piece : artifact.initial_memory) {
      piece.address = in.u32();
      piece.bytes = in.take(in.u32());
    }
    artifact.machine_code = in.take(in.remaining());
    return artifact;
  } catch (const Refusal&) {
    return fail(Code::internal, "the machine code cannot be loaded: its header is damaged");
  }
}

Result<ModulePtr> load_machine_code(wasm_engine_t& engine, std::string_view code) {
  wasmtime_module_t* module = nullptr;
  const ErrorPtr error(wasmtime_module_deserialize(&engine, as_bytes(code), code.size(), &module));
  if (error == nullptr) return ModulePtr(module);
  return fail(Code::internal,
              with_limit_hint("the machine code cannot be loaded: " + message(*error)));
}

}  // namespace vcp::wasm
