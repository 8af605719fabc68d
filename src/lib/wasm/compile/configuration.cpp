// SPDX-License-Identifier: Apache-2.0
#include "configuration.hpp"

#include <fmt/format.h>
#include <sys/auxv.h>
#include <sys/mman.h>

#include <array>
#include <string_view>
#include <utility>

#include "rewrite/counters.hpp"
#include "run/wasm_stack.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/wasm/process_limits.hpp"

namespace vcp::wasm {
namespace {

struct Setting {
  std::string_view name;
  bool on;
  void (*set)(wasm_config_t*, bool);
};

/// All boolean settings. Each is set explicitly, because defaults change between versions.
constexpr std::array kSettings{
    // The rewritten module does the work of these three.
    Setting{"fuel", false, wasmtime_config_consume_fuel_set},
    Setting{"epochs", false, wasmtime_config_epoch_interruption_set},
    Setting{"nan-canonicalization", false, wasmtime_config_cranelift_nan_canonicalization_set},
    Setting{"relaxed-simd-deterministic", true,
            wasmtime_config_wasm_relaxed_simd_deterministic_set},
    Setting{"simd", true, wasmtime_config_wasm_simd_set},
    Setting{"relaxed-simd", true, wasmtime_config_wasm_relaxed_simd_set},
    Setting{"bulk-memory", true, wasmtime_config_wasm_bulk_memory_set},
    Setting{"multi-value", true, wasmtime_config_wasm_multi_value_set},
    Setting{"tail-call", true, wasmtime_config_wasm_tail_call_set},
    Setting{"shared-memory", false, wasmtime_config_shared_memory_set},
    Setting{"multi-memory", false, wasmtime_config_wasm_multi_memory_set},
    Setting{"memory64", false, wasmtime_config_wasm_memory64_set},
    Setting{"wide-arithmetic", false, wasmtime_config_wasm_wide_arithmetic_set},
    Setting{"custom-page-sizes", false, wasmtime_config_wasm_custom_page_sizes_set},
    Setting{"branch-hinting", false, wasmtime_config_wasm_branch_hinting_set},
    Setting{"stack-switching", false, wasmtime_config_wasm_stack_switching_set},
    Setting{"gc-support", true, wasmtime_config_gc_support_set},
// A system-installed Wasmtime may have been built with more features than our build.
#ifdef WASMTIME_FEATURE_THREADS
    Setting{"threads", false, wasmtime_config_wasm_threads_set},
#endif
#ifdef WASMTIME_FEATURE_GC
    Setting{"reference-types", true, wasmtime_config_wasm_reference_types_set},
    Setting{"function-references", false, wasmtime_config_wasm_function_references_set},
    Setting{"gc", false, wasmtime_config_wasm_gc_set},
    Setting{"exceptions", true, wasmtime_config_wasm_exceptions_set},
#endif
    Setting{"debug-info", false, wasmtime_config_debug_info_set},
    Setting{"memory-init-cow", false, wasmtime_config_memory_init_cow_set},
    Setting{"memory-may-move", false, wasmtime_config_memory_may_move_set},
};

/// Increment this when the machine code or the artifact changes without a change in the rules.
constexpr int kArtifactRevision = 7;

#if defined(__x86_64__)
constexpr const char* kTargetTriple = "x86_64-unknown-linux-gnu";
constexpr const char* kPortableName = "x86-64-v3";
/// Cranelift's preset for this level leaves out AVX, without which it uses neither AVX2 nor FMA.
constexpr std::array kPortableFlags{"x86-64-v3", "has_avx"};
#else
constexpr const char* kTargetTriple = "aarch64-unknown-linux-gnu";
constexpr const char* kPortableName = "armv8.0";
constexpr std::array<const char*, 0> kPortableFlags{};
#endif

struct CpuFeature {
  std::string_view name;
  bool present;
};

/// Returns the architecture and the CPU features of this machine that Cranelift can use.
std::string instruction_set() {
#if defined(__x86_64__)
  const std::array features{
      CpuFeature{"sse3", __builtin_cpu_supports("sse3") != 0},
      CpuFeature{"ssse3", __builtin_cpu_supports("ssse3") != 0},
      CpuFeature{"sse4.1", __builtin_cpu_supports("sse4.1") != 0},
      CpuFeature{"sse4.2", __builtin_cpu_supports("sse4.2") != 0},
      CpuFeature{"popcnt", __builtin_cpu_supports("popcnt") != 0},
      CpuFeature{"lzcnt", __builtin_cpu_supports("lzcnt") != 0},
      CpuFeature{"bmi1", __builtin_cpu_supports("bmi") != 0},
      CpuFeature{"bmi2", __builtin_cpu_supports("bmi2") != 0},
      CpuFeature{"avx", __builtin_cpu_supports("avx") != 0},
      CpuFeature{"avx2", __builtin_cpu_supports("avx2") != 0},
      CpuFeature{"fma", __builtin_cpu_supports("fma") != 0},
      CpuFeature{"avx512bitalg", __builtin_cpu_supports("avx512bitalg") != 0},
      CpuFeature{"avx512dq", __builtin_cpu_supports("avx512dq") != 0},
      CpuFeature{"avx512f", __builtin_cpu_supports("avx512f") != 0},
      CpuFeature{"avx512vl", __builtin_cpu_supports("avx512vl") != 0},
      CpuFeature{"avx512vbmi", __builtin_cpu_supports("avx512vbmi") != 0},
  };
  std::string text = "x86_64";
#elif defined(__aarch64__)
  const unsigned long present = getauxval(AT_HWCAP);
  const std::array features{
      CpuFeature{"lse", (present & HWCAP_ATOMICS) != 0},
      CpuFeature{"pauth", (present & HWCAP_PACA) != 0},
      CpuFeature{"fp16", (present & HWCAP_FPHP) != 0},
      CpuFeature{"dotprod", (present & HWCAP_ASIMDDP) != 0},
  };
  std::string text = "aarch64";
#else
#error "Wasmtime compiles for x86_64 and aarch64 only in this build"
#endif
  for (const CpuFeature& feature : features) {
    if (feature.present) text.append("+").append(feature.name);
  }
  return text;
}

/// Probes the address space, which some kernels and emulators keep small without reporting a limit.
bool can_reserve_memory() {
  constexpr std::size_t kBytes = 3 * reserved_bytes_per_memory(MemoryLayout::reserved);
  void* range = mmap(nullptr, kBytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (range == MAP_FAILED) return false;
  munmap(range, kBytes);
  return true;
}

}  // namespace

MemoryLayout memory_layout() {
  // Any limit selects the compact layout, because the reserved space grows with the thread count.
  static const MemoryLayout kLayout = !limit_on(Resource::address_space) && can_reserve_memory()
                                          ? MemoryLayout::reserved
                                          : MemoryLayout::compact;
  return kLayout;
}

ConfigPtr make_configuration(MemoryLayout layout) {
  const bool compact = layout == MemoryLayout::compact;
  ConfigPtr config(wasm_config_new());
  for (const Setting& setting : kSettings) setting.set(config.get(), setting.on);
  wasmtime_config_max_wasm_stack_set(config.get(), wasm_stack_bytes());
  // No call is asynchronous, but Wasmtime refuses a stack limit above this setting.
  wasmtime_config_async_stack_size_set(config.get(), wasm_stack_bytes());
  wasmtime_config_memory_reservation_set(config.get(), compact ? 0 : kMemoryReservationBytes);
  wasmtime_config_memory_guard_size_set(config.get(), compact ? 0 : kMemoryGuardBytes);
  if (compact) wasmtime_config_memory_may_move_set(config.get(), true);
  wasmtime_config_strategy_set(config.get(), WASMTIME_STRATEGY_CRANELIFT);
  wasmtime_config_cranelift_opt_level_set(config.get(), WASMTIME_OPT_LEVEL_SPEED);
  // Cranelift would hoist code out of a branch in a loop, and run it without its gas being paid.
  wasmtime_config_cranelift_flag_set(config.get(), "enable_licm", "false");
  return config;
}

void allow_rewritten_modules(wasm_config_t& config) {
  wasmtime_config_wasm_multi_memory_set(&config, true);
  wasmtime_config_wasm_custom_page_sizes_set(&config, true);
  wasmtime_config_wasm_branch_hinting_set(&config, true);
}

void use_portable_instructions(wasm_config_t& config) {
  // Naming a target keeps Wasmtime from adding the features of this processor.
  const ErrorPtr error(wasmtime_config_target_set(&config, kTargetTriple));
  VCP_CHECK(error == nullptr);
  for (const char* flag : kPortableFlags) wasmtime_config_cranelift_flag_enable(&config, flag);
}

std::string engine_name(MemoryLayout layout, InstructionSet instructions) {
  std::string configuration = fmt::format("artifact={} reservation={} guard={}", kArtifactRevision,
                                          kMemoryReservationBytes, kMemoryGuardBytes);
  for (const Setting& setting : kSettings) {
    configuration += fmt::format(" {}={}", setting.name, setting.on);
  }
  if (layout == MemoryLayout::compact) configuration += " compact";
  return fmt::format(
      "wasmtime-{}/{}/{}/rules-{}", VCP_WASMTIME_VERSION, sha256(configuration).hex().substr(0, 16),
      instructions == InstructionSet::native ? instruction_set() : kPortableName, kRulesVersion);
}

}  // namespace vcp::wasm
