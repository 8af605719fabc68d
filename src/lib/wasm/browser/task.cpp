// SPDX-License-Identifier: Apache-2.0
// The exports with which a worker describes a task and runs it. An instance of the core serves one
// task and is then discarded, so its state is global and nothing is freed.
#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "browser_call.hpp"
#include "browser_stretch.hpp"
#include "call/assembly_script.hpp"
#include "copied_product.hpp"
#include "matrix/import.hpp"
#include "vcp/base/file_list.hpp"
#include "wasi/wasi.hpp"

namespace vcp::wasm {
namespace {

using Bytes = const std::string*;

Invocation task;
std::vector<InputFile> task_files;
BrowserCall* running = nullptr;

/// A host function with the signature that the program imports. The program calls it directly, so
/// the only JavaScript that can fail on the way runs between `enter_host` and `leave_host`.
template <auto Function>
struct Imported;

template <class R, class... Args, R (*Function)(Call&, Args...)>
struct Imported<Function> {
  static auto call(Args... args) {
    running->enter_host();
    if constexpr (std::is_void_v<R>) {
      Function(*running, args...);
      running->leave_host();
    } else {
      const auto error = static_cast<std::uint32_t>(Function(*running, args...));
      running->leave_host();
      return error;
    }
  }

  /// Returns the index of `call` in the core's table.
  static std::uintptr_t index() { return reinterpret_cast<std::uintptr_t>(&call); }
};

using std::int32_t;

void multiply_for_program(Call& call, int32_t bits, int32_t m, int32_t n, int32_t k, double alpha,
                          std::uint32_t a, int32_t a_row, int32_t a_column, std::uint32_t b,
                          int32_t b_row, int32_t b_column, double beta, std::uint32_t c,
                          int32_t c_row, int32_t c_column) {
  const matrix::Arguments arguments{
      bits, m, n, k, alpha, {a, a_row, a_column}, {b, b_row, b_column}, beta, {c, c_row, c_column}};
  matrix_product(call, arguments, running->memory_bytes(),
                 [&arguments](matrix::Pacer& pacer) { return multiply_copies(arguments, pacer); });
}

void report_files(const OutputFiles& files) {
  worker::report("files", {});
  std::string part(wasi::kChunkBytes, '\0');
  for (std::size_t i = 0; i < files.count(); ++i) {
    worker::report("path", files.path(i));
    for (std::uint64_t offset = 0; offset < files.size(i);) {
      const std::size_t count = files.read(i, offset, part).value();
      worker::report("part", {part.data(), count});
      offset += count;
    }
  }
}

void report_outcome(const Outcome& outcome) {
  worker::report("status", to_string(outcome.status));
  worker::report("detail", outcome.detail);
  worker::report("output", outcome.output);
  worker::report("log", outcome.log);
  worker::report("logCutAt", std::to_string(outcome.log_cut_at));
  worker::report("logOmitted", std::to_string(outcome.log_omitted));
  worker::report("exitCode", std::to_string(outcome.exit_code));
  worker::report("gasUsed", std::to_string(outcome.gas_used));
  worker::report("clockNs", std::to_string(outcome.clock_ns));
  if (outcome.files) report_files(*outcome.files);
}

}  // namespace

/// Returns a string for the worker to fill, and to pass to the other exports.
[[clang::export_name("allocate")]] std::string* allocate_bytes(std::size_t size) {
  return new std::string(size, '\0');
}

[[clang::export_name("addressOf")]] char* address_of(std::string* bytes) { return bytes->data(); }

[[clang::export_name("setCall")]] void set_call(Bytes function, Bytes args, Bytes input, Bytes seed,
                                                std::uint64_t clock_ns) {
  if (seed->size() != task.seed.size()) worker::give_up("the seed must have 32 bytes");
  task.function = *function;
  task.args = *args;
  task.input = *input;
  std::ranges::copy(*seed, task.seed.begin());
  task.clock_ns = clock_ns;
}

[[clang::export_name("addArgument")]] void add_argument(Bytes text) { task.argv.push_back(*text); }

[[clang::export_name("addVariable")]] void add_variable(Bytes name, Bytes value) {
  task.env.emplace_back(*name, *value);
}

[[clang::export_name("addFile")]] void add_file(Bytes path, Bytes content) {
  if (const std::string_view problem = path_problem(*path); !problem.empty()) {
    worker::give_up(fmt::format("the path {} {}", *path, problem));
  }
  task_files.push_back({.path = *path, .bytes = *content});
}

[[clang::export_name("setLimits")]] void set_limits(std::uint64_t gas, std::uint64_t memory_bytes,
                                                    std::uint64_t output_bytes) {
  task.limits.gas = gas;
  task.limits.memory_bytes = memory_bytes;
  // The core runs out of memory before it holds more output than this.
  task.limits.output_bytes =
      static_cast<std::size_t>(std::min<std::uint64_t>(output_bytes, SIZE_MAX));
}

[[clang::export_name("setOutputDirectory")]] void set_output_directory(Bytes path,
                                                                       std::uint64_t bytes,
                                                                       bool inputs_writable) {
  task.output_directory = {
      .path = *path, .storage = {}, .bytes = bytes, .inputs_writable = inputs_writable};
}

[[clang::export_name("setScratch")]] void set_scratch(std::uint64_t bytes,
                                                      std::uint64_t available_bytes) {
  task.scratch = {.storage = {}, .bytes = bytes, .available_bytes = available_bytes};
}

[[clang::export_name("addDevNull")]] void add_dev_null() { task.dev_null = true; }

[[clang::export_name("addSuccessCode")]] void add_success_code(std::uint32_t code) {
  task.success_codes.push_back(code);
}

[[clang::export_name("setRunningClock")]] void set_running_clock() { task.running_clock = true; }

/// Makes the task a stretch, whose states may have `room_bytes`. Unless `from_hash` is empty, it
/// continues from the worker's state file, which has `from_size` bytes.
[[clang::export_name("setStretch")]] void set_stretch(std::uint64_t interval_gas,
                                                      std::uint64_t until_gas, Bytes from_hash,
                                                      std::size_t from_size,
                                                      std::size_t room_bytes) {
  Stretch& stretch = task.stretch.emplace();
  stretch.interval_gas = interval_gas;
  stretch.until_gas = until_gas;
  stretch.make_room = [room_bytes](std::uint64_t bytes) {
    worker::replace_state(0);  // The state that the stretch began with is no longer needed.
    return bytes <= room_bytes;
  };
  if (from_hash->empty()) return;
  Digest hash;
  if (from_hash->size() != hash.bytes.size()) worker::give_up("a hash must have 32 bytes");
  std::ranges::copy(*from_hash, hash.bytes.begin());
  stretch.from = StartingState{.file = state_in_worker(from_size), .hash = hash};
}

/// Returns the index in the core's table of a function that `inspect` lets programs import.
[[clang::export_name("findImport")]] std::uintptr_t find_import(Bytes module, Bytes name) {
  if (*module == abort_import().module) return Imported<abort_program>::index();
  if (*module == matrix_product_import().module) return Imported<multiply_for_program>::index();
  std::uintptr_t index = 0;
  for_each_wasi_function([&]<auto Function>(WasiFunction<Function>, std::string_view each) {
    if (each == *name) index = Imported<Function>::index();
  });
  return index;
}

/// Runs the task and reports its outcome. The first arguments are results of `prepare`. Only a
/// stretch needs the module's original `binary`.
[[clang::export_name("run")]] void run_task(Bytes outline, std::uint64_t instantiation_gas,
                                            bool instantiation_traps, Bytes binary) {
  const ModuleInfo info = inspect(*outline).value();
  task.files = task_files;
  task.on_log = [](std::string_view bytes) { worker::report("logged", bytes); };
  if (const auto refused = check_preconditions(info, task)) return report_outcome(*refused);
  running = new BrowserCall(info, {.gas = instantiation_gas, .traps = instantiation_traps}, task);
  if (task.stretch) return report_outcome(run_in_browser(*running, *task.stretch, *binary));
  execute_call(*running, info, *running);
  report_outcome(running->finish());
}

}  // namespace vcp::wasm
