// SPDX-License-Identifier: Apache-2.0
#include "compiler_child.hpp"

#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <future>
#include <string_view>
#include <utility>

#include "artifact.hpp"
#include "configuration.hpp"
#include "rewrite/rewrite.hpp"
#include "run/stack.hpp"
#include "vcp/base/system/cgroup.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/wasm/process_limits.hpp"

namespace vcp::wasm {
namespace {

constexpr const char* kChildVariable = "VCP_COMPILER_PROCESS";

// Sanitizers reserve terabytes of address space for themselves.
constexpr bool kSanitized = VCP_SANITIZED;

/// The child's command-line arguments, in the order in which child_arguments writes them.
struct ChildOptions {
  CompilerTask task;
  std::uint64_t cpu_seconds;
  std::uint64_t memory_bytes;
  std::uint64_t input_bytes;
  MemoryLayout layout;
  bool parallel;
  pid_t parent;
};

void write_or_exit(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = write(fd, bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) _exit(EXIT_FAILURE);
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
}

/// Writes `reason` to standard error and exits. Skips destructors, since nothing needs cleanup.
[[noreturn]] void exit_with(int code, std::string_view reason) {
  write_or_exit(STDERR_FILENO, reason);
  _exit(code);
}

void check(wasmtime_error_t* error) {
  if (error != nullptr) exit_with(kRefusedExitCode, message(*error));
}

/// Lowers a resource limit. Never raises an inherited one, which could require privileges.
void lower_limit(decltype(RLIMIT_AS) resource, rlim_t soft, rlim_t hard) {
  rlimit limit{RLIM_INFINITY, RLIM_INFINITY};
  getrlimit(resource, &limit);
  limit = {std::min(soft, limit.rlim_cur), std::min(hard, limit.rlim_max)};
  if (setrlimit(resource, &limit) != 0) {
    exit_with(EXIT_FAILURE, fmt::format("setrlimit failed: {}", std::strerror(errno)));
  }
}

/// Sets limits that the kernel enforces even while the compiler is busy, and makes the process die
/// with its parent.
void confine(const ChildOptions& options) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != options.parent) _exit(EXIT_FAILURE);  // The parent died before the prctl call.
  prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  lower_limit(RLIMIT_CPU, options.cpu_seconds, options.cpu_seconds + 1);
  lower_limit(RLIMIT_CORE, 0, 0);
  lower_limit(RLIMIT_FSIZE, 0, 0);
  if (!kSanitized) lower_limit(RLIMIT_AS, options.memory_bytes, options.memory_bytes);
}

/// Reads exactly `size` bytes, so that truncated input is not mistaken for an invalid module.
std::string read_input(std::size_t size) {
  std::string bytes(size, '\0');
  for (std::size_t done = 0; done < size;) {
    const ssize_t count = read(STDIN_FILENO, bytes.data() + done, size - done);
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) exit_with(EXIT_FAILURE, "its input ended early");
    done += static_cast<std::size_t>(count);
  }
  return bytes;
}

/// Wasmtime reports a failed system call or allocation in the same way as a module that it cannot
/// compile. The module has been validated, so the error does not quote any names from it.
void check_compiled(wasmtime_error_t* error) {
  if (error == nullptr) return;
  const std::string reason = message(*error);
  const bool is_system_error = reason.contains("(os error ") || reason.contains("out of memory");
  exit_with(is_system_error ? EXIT_FAILURE : kRefusedExitCode, reason);
}

/// Returns an engine that lives until the process exits.
wasm_engine_t* start_engine([[maybe_unused]] const ChildOptions& options, ConfigPtr config) {
#ifdef WASMTIME_FEATURE_PARALLEL_COMPILATION
  wasmtime_config_parallel_compilation_set(config.get(), options.parallel);
#endif
  return wasm_engine_new_with_config(config.release());
}

void validate(const ChildOptions& options, std::string_view binary) {
  wasm_engine_t* engine = start_engine(options, make_configuration(options.layout));
  check(wasmtime_module_validate(engine, as_bytes(binary), binary.size()));
}

/// Refuses a module that no node could compile, so that its owner learns of it at the upload.
void check_growth(std::string_view valid_binary, Variant variant) {
  const auto rewritten = rewrite(valid_binary, variant);
  if (rewritten || rewritten.error().code != Code::too_large) return;
  exit_with(kRefusedExitCode, rewritten.error().message);
}

void write_machine_code(const ChildOptions& options, std::string_view rewritten, bool optimizes) {
  ConfigPtr config = make_configuration(options.layout);
  allow_rewritten_modules(*config);
  if (options.task == CompilerTask::compile_portable) use_portable_instructions(*config);
  if (!optimizes) wasmtime_config_cranelift_opt_level_set(config.get(), WASMTIME_OPT_LEVEL_NONE);
  wasmtime_module_t* module = nullptr;
  check_compiled(wasmtime_module_new(start_engine(options, std::move(config)), as_bytes(rewritten),
                                     rewritten.size(), &module));
  ByteVector machine_code;
  check_compiled(wasmtime_module_serialize(module, machine_code.get()));
  write_or_exit(STDOUT_FILENO, machine_code.view());
}

void compile(const ChildOptions& options, std::string_view binary, Variant variant) {
  validate(options, binary);  // After rewriting, a bad index could name what the pass has added.
  auto rewritten = rewrite(binary, variant);
  if (!rewritten) exit_with(kRefusedExitCode, rewritten.error().message);
  if (options.task == CompilerTask::compile_portable) rewritten->initial_memory.clear();
  write_or_exit(STDOUT_FILENO, artifact_header(*rewritten));
  write_machine_code(options, rewritten->binary, rewritten->may_be_optimized);
}

void translate_text(std::string_view text) {
  ByteVector binary;
  check(wasmtime_wat2wasm(text.data(), text.size(), binary.get()));
  write_or_exit(STDOUT_FILENO, binary.view());
}

void run(const ChildOptions& options, std::string_view input) {
  switch (options.task) {
    case CompilerTask::compile:
    case CompilerTask::compile_portable:
      return compile(options, input, Variant::ordinary);
    case CompilerTask::compile_pausable:
      return compile(options, input, Variant::pausable);
    case CompilerTask::compile_second_copy:
      return write_machine_code(options, input, false);
    case CompilerTask::validate:
      validate(options, input);
      return check_growth(input, Variant::ordinary);
    case CompilerTask::validate_pausable:
      validate(options, input);
      return check_growth(input, Variant::pausable);
    case CompilerTask::wat_to_wasm:
      return translate_text(input);
  }
}

std::uint64_t number(const char* text) {
  const auto value = parse_number(text);
  if (!value) _exit(EXIT_FAILURE);
  return *value;
}

}  // namespace

std::vector<std::string> child_arguments(CompilerTask task, const CompileLimits& limits,
                                         std::size_t input_bytes) {
  return {"vcp-compiler",
          std::to_string(std::to_underlying(task)),
          std::to_string(limits.cpu.count()),
          std::to_string(limits.memory_bytes),
          std::to_string(input_bytes),
          std::to_string(std::to_underlying(memory_layout())),
          limits.threads > 1 ? "1" : "0",
          std::to_string(getpid())};
}

std::vector<std::string> child_environment(const CompileLimits& limits) {
  constexpr std::array kKept{"ASAN_OPTIONS", "UBSAN_OPTIONS", "LD_LIBRARY_PATH"};
  const int cores = static_cast<int>(usable_processors());
  std::vector<std::string> environment{
      fmt::format("{}=1", kChildVariable),
      fmt::format("RAYON_NUM_THREADS={}", std::min(cores, limits.threads)),
      "MALLOC_ARENA_MAX=2",  // each arena uses address space, which is limited
      // The only threads here are Wasmtime's, whose locks ThreadSanitizer does not see. It would
      // also wait a second for them at the end.
      "TSAN_OPTIONS=report_bugs=0:atexit_sleep_ms=0",
  };
  for (const char* name : kKept) {
    if (const char* value = std::getenv(name)) {
      environment.push_back(fmt::format("{}={}", name, value));
    }
  }
  return environment;
}

bool is_compiler_child() { return std::getenv(kChildVariable) != nullptr; }

void run_compiler_child(int argc, char** argv) {
  if (argc != 8) _exit(EXIT_FAILURE);
  const ChildOptions options{.task = static_cast<CompilerTask>(number(argv[1])),
                             .cpu_seconds = number(argv[2]),
                             .memory_bytes = number(argv[3]),
                             .input_bytes = number(argv[4]),
                             .layout = static_cast<MemoryLayout>(number(argv[5])),
                             .parallel = number(argv[6]) != 0,
                             .parent = static_cast<pid_t>(number(argv[7]))};
  confine(options);
  set_thread_stacks();
  const auto work = [&options] { run(options, read_input(options.input_bytes)); };
  // A new thread is used only if `ulimit -s` requires it, because its stack counts as memory.
  constexpr std::size_t kEnoughStackBytes = std::size_t{2} << 20;
  const bool has_room = limit_on(Resource::stack).value_or(kEnoughStackBytes) >= kEnoughStackBytes;
  std::async(has_room ? std::launch::deferred : std::launch::async, work).get();
  _exit(EXIT_SUCCESS);
}

}  // namespace vcp::wasm
