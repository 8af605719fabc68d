// SPDX-License-Identifier: Apache-2.0
// Creates witnesses and proofs on the local machine, from circom and snarkjs files.
#include "proving.hpp"

#include <chrono>
#include <filesystem>
#include <memory>

#include "base/files/cache_directory.hpp"
#include "base/files/files.hpp"
#include "base/output/library_log.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/system/cgroup.hpp"
#include "vcp/base/try.hpp"
#include "vcp/circom/witness.hpp"
#include "vcp/wasm/cache.hpp"
#include "vcp/zk/prover.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

/// Compiles a witness calculator to machine code, or loads it from the cache.
Result<std::shared_ptr<const wasm::CompiledModule>> load_calculator(
    const std::string& path, const wasm::CompilerProgram& program) {
  VCP_TRY_ASSIGN(const auto cache, cache_directory());
  VCP_TRY_ASSIGN(const auto binary, read_file(path, wasm::ShapeLimits{}.module_bytes));
  if (const auto info = circom::inspect_calculator(binary); !info) {
    return fail(info.error().code, path + ": " + info.error().message);
  }
  VCP_TRY_ASSIGN(auto engine, wasm::Engine::create());
  print_library_warnings();
  VCP_TRY_ASSIGN(auto modules, wasm::ModuleCache::open(engine, wasm::Compiler(program),
                                                       {.directory = cache / "calculators",
                                                        .host = circom::imports()}));
  return modules.get(sha256(binary), binary);
}

}  // namespace

Result<circom::Witness> run_calculator(const WitnessCalculator& calculator, std::string_view inputs,
                                       const wasm::CompilerProgram& program) {
  VCP_TRY_ASSIGN(const auto module, load_calculator(calculator.path, program));
  const wasm::CallLimits limits{.gas = UINT64_MAX,
                                .memory_bytes = calculator.memory_mb << 20,
                                .output_bytes = kMaxWitnessBytes,
                                .time = std::chrono::seconds(calculator.seconds)};
  return circom::calculate_witness(*module, inputs, limits);
}

Result<bool> can_prove(const std::string& calculator, const std::string& zkey,
                       std::string_view inputs) {
  VCP_TRY_ASSIGN(const auto witness, run_calculator({.path = calculator}, inputs,
                                                    wasm::CompilerProgram::at("/proc/self/exe")));
  VCP_TRY_ASSIGN(const auto cache, cache_directory());
  SystemRandom random;
  const auto prover = zk::Prover::open(zkey, cache / "zkeys", usable_processors(), random);
  if (!prover) return fail(prover.error().code, zkey + ": " + prover.error().message);
  const auto proven = prover->prove(witness.wtns, usable_processors(), random);
  if (!proven && proven.error().code != Code::invalid) return std::unexpected(proven.error());
  return proven.has_value();
}

}  // namespace vcp::cli
