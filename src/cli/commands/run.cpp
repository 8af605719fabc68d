// SPDX-License-Identifier: Apache-2.0

#include <algorithm>
#include <chrono>
#include <iostream>
#include <optional>
#include <set>

#include "base/files/files.hpp"
#include "base/output/warning.hpp"
#include "base/shared_lists.hpp"
#include "command.hpp"
#include "tasks/advice.hpp"
#include "tasks/local/compilation.hpp"
#include "tasks/local/saved_run.hpp"
#include "tasks/results/partial_output.hpp"
#include "tasks/results/result_files.hpp"
#include "tasks/submission.hpp"
#include "tasks/task_files.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/text/plural.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/requirements.hpp"
#include "vcp/model/task_spec.hpp"
#include "vcp/node/wasm_execute.hpp"
#include "vcp/wasm/cache.hpp"
#include "vcp/wasm/engine.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

struct RunArguments {
  std::string module;
  std::vector<std::string> argv;
  std::vector<std::string> env;
  std::string input;
  std::vector<std::string> files;
  std::string out;  ///< the folder for output files; if empty, there is no /out
  std::uint64_t out_mb = kDefaultOutMb;  ///< the limit on their total size
  std::optional<std::uint64_t> scratch_mb;
  bool dev_null = false;
  std::vector<std::uint32_t> success_codes;
  bool running_clock = false;
  std::uint64_t seed = 0;
  std::uint64_t gas = UINT64_MAX;
  std::optional<std::uint64_t> memory_mb;
  std::uint64_t output_bytes = std::uint64_t{64} << 20;
  std::optional<std::uint32_t> max_time_sec;
  bool partial = false;
  bool checkpoints = false;
  std::optional<std::uint64_t> checkpoint_gas;
  std::string state;

  [[nodiscard]] bool is_saved() const { return checkpoints || checkpoint_gas || !state.empty(); }
};

struct LoadedProgram {
  std::shared_ptr<const wasm::CompiledModule> module;
  Digest hash;
};

/// Compiles the program to machine code, or loads it from the cache.
Result<LoadedProgram> load(wasm::Engine& engine, const RunArguments& arguments,
                           const wasm::CompilerProgram& program) {
  auto binary = read_file(arguments.module, kMaxModuleBytes);
  VCP_TRY(binary);
  const wasm::Compiler compiler(program);
  if (!wasm::is_binary(*binary)) {
    binary = compiler.wat_to_wasm(*binary);
    VCP_TRY(binary);
  }
  VCP_TRY_ASSIGN(auto modules, open_module_cache(engine, compiler));
  if (arguments.is_saved()) {
    VCP_TRY_ASSIGN(const auto info, wasm::inspect(*binary, {.module_bytes = kMaxModuleBytes}));
    if (info.abi != wasm::Abi::wasi_command) {
      return fail(Code::invalid, "--checkpoints needs a WASI command, not an exported function");
    }
  }
  const Digest hash = sha256(*binary);
  const auto variant = arguments.is_saved() ? wasm::Variant::pausable : wasm::Variant::ordinary;
  announce_long_compilation(modules, hash, *binary, variant);
  VCP_TRY_ASSIGN(auto module, modules.get(hash, *binary, {}, variant));
  return LoadedProgram{.module = std::move(module), .hash = hash};
}

/// Returns the time limit. Earlier releases accepted any limit, so a long one only gets a warning.
std::chrono::seconds run_time_limit(const RunArguments& arguments) {
  const std::uint32_t usual =
      arguments.is_saved() ? model::kMaxRunSeconds : model::kMaxPlainSeconds;
  const std::uint32_t limit = arguments.max_time_sec.value_or(usual);
  if (limit > usual && !arguments.is_saved()) {
    print_warning("without --checkpoints, an interruption of a long run loses all its work");
  }
  return std::chrono::seconds(limit);
}

/// Reads `--input`, or else standard input if it is redirected and the program can read it.
Result<std::string> read_input(const RunArguments& arguments, const wasm::ModuleInfo& info) {
  if (!arguments.input.empty()) return read_file(arguments.input, kMaxInputBytes);
  const bool reads = std::ranges::any_of(
      info.imports, [](const wasm::Import& import) { return import.name == "fd_read"; });
  return reads && has_standard_input() ? read_standard_input(kMaxInputBytes) : std::string();
}

/// Says what has become of the output and files of a program that did not exit.
void explain_partial(const wasm::Outcome& outcome, bool is_delivered) {
  const std::size_t files = outcome.files ? outcome.files->count() : 0;
  const std::string written =
      counted(outcome.output.size(), "byte") + " of output and " + counted(files, "file");
  if (is_delivered) {
    print_warning("incomplete: the program did not finish, and left " + written);
    warn_of_omitted_files(outcome.files_omitted);
  } else if (!outcome.output.empty() || files > 0) {
    std::cerr << "vcp: run it with --partial to get the " + written + " that it had written\n";
  }
}

/// Writes the output to standard output, the files to their folder, and a failure to standard
/// error.
Result<Exit> deliver_outcome(const wasm::Outcome& outcome, const RunArguments& arguments,
                             const std::set<std::string>& inputs) {
  const bool has_exited = outcome.status == RunStatus::ok || outcome.status == RunStatus::exit_code;
  const bool delivers = has_exited || arguments.partial;
  // The label comes first, because a reader such as `head` may close the pipe.
  if (!has_exited && delivers) explain_partial(outcome, true);
  if (delivers) VCP_TRY(print(outcome.output));
  if (!arguments.out.empty()) {
    ResultFolder results(arguments.out, inputs);
    VCP_TRY(delivers ? copy_files(outcome, results) : results.finish(EarlierResults::keep));
    const bool is_empty = !outcome.files || outcome.files->count() == 0;
    if (is_empty && arguments.scratch_mb && outcome.status == RunStatus::ok) {
      warn_of_no_kept_files();
    }
  }
  if (outcome.status == RunStatus::ok) {
    if (has_cause(outcome.status, outcome.detail, FailureCause::memory_limit)) {
      print_warning(kMemoryRefused);
    }
    return Exit::success;
  }
  // No node is involved in a local run, so a fault of the machine has a different name here.
  const bool is_host_failure = outcome.status == RunStatus::node_error;
  const std::string_view reason = is_host_failure ? "host_failure" : to_string(outcome.status);
  const TaskFailure failure{
      .reason = std::string(reason), .detail = outcome.detail, .causes = std::nullopt};
  std::cerr << "vcp: " << reason << ": " << outcome.detail
            << advice_for(failure, outcome.log, arguments.is_saved()) << '\n';
  if (!delivers) explain_partial(outcome, false);
  return Exit::failure;
}

/// Returns the value of `--file` that would take in the file at `path`, or null if there is none.
const std::string* find_source_of(const std::string& path, const std::vector<std::string>& files) {
  std::error_code error;
  const fs::path file = fs::weakly_canonical(fs::absolute(path, error), error);
  for (const std::string& argument : files) {
    const std::size_t start = fs::exists(argument, error) ? 0 : argument.find('=') + 1;
    const fs::path source = fs::canonical(argument.substr(start), error);
    if (!error && (file / "").string().starts_with((source / "").string())) return &argument;
  }
  return nullptr;
}

Result<Exit> run(const RunArguments& arguments, const wasm::CompilerProgram& program) {
  if (arguments.module.ends_with(".toml")) {
    return usage_error(arguments.module +
                       " is not a program: use `vcp sets submit` for such a file");
  }
  VCP_TRY_ASSIGN(auto engine, wasm::Engine::create());
  VCP_TRY_ASSIGN(const auto loaded, load(engine, arguments, program));
  if (!arguments.success_codes.empty() && loaded.module->info().abi != wasm::Abi::wasi_command) {
    return fail(Code::invalid, "--success-codes needs a WASI command, not an exported function");
  }
  VCP_TRY_ASSIGN(const auto input, read_input(arguments, loaded.module->info()));
  VCP_TRY_ASSIGN(const auto files, map_files(arguments.files));
  if (const Result<> fine = check_no_files_in_out(files); !fine) {
    return usage_error(fine.error().message);
  }

  const std::uint64_t memory_mb = arguments.memory_mb.value_or(
      memory_mb_for(arguments.module).value_or(model::Limits().memory_mb));
  wasm::Invocation invocation{.argv = arguments.argv,
                              .input = input,
                              .seed = node::program_seed(std::to_string(arguments.seed)),
                              .limits = {.gas = arguments.gas,
                                         .memory_bytes = memory_mb << 20,
                                         .output_bytes = arguments.output_bytes,
                                         .time = run_time_limit(arguments)}};
  for (const std::string& pair : arguments.env) {
    const std::size_t equals = pair.find('=');
    if (equals == 0 || equals == std::string::npos) {
      return usage_error("--env: '" + pair + "' is not K=V");
    }
    invocation.env.emplace_back(pair.substr(0, equals), pair.substr(equals + 1));
  }
  std::ranges::sort(invocation.env);  // as the coordinator does
  const std::vector<wasm::InputFile> inputs = inputs_of(files);
  invocation.files = inputs;
  if (!arguments.out.empty()) {
    invocation.output_directory = {.storage = fs::temp_directory_path(),
                                   .bytes = arguments.out_mb << 20};
  }
  invocation.keeps_partial = true;  // Without --partial, a failure still says what is withheld.
  invocation.dev_null = arguments.dev_null;
  invocation.success_codes = arguments.success_codes;
  invocation.running_clock = arguments.running_clock;
  if (arguments.scratch_mb) {
    invocation.scratch = {.storage = fs::temp_directory_path(),
                          .bytes = *arguments.scratch_mb << 20};
  }
  const std::set<std::string> sources = sources_of(files, arguments.input);
  if (!arguments.is_saved()) {
    const wasm::Outcome outcome = engine.execute(*loaded.module, invocation);
    print_run_log(outcome);
    return deliver_outcome(outcome, arguments, sources);
  }
  if (!arguments.state.empty()) {
    if (const std::string* source = find_source_of(arguments.state, arguments.files)) {
      return usage_error("--state " + arguments.state + " would become an input through --file " +
                         *source + ", so the run could not continue; choose another place");
    }
  }
  const auto deliver = [&](const wasm::Outcome& outcome) {
    return deliver_outcome(outcome, arguments, sources);
  };
  return run_saved({.engine = engine,
                    .module = *loaded.module,
                    .module_hash = loaded.hash,
                    .invocation = std::move(invocation),
                    .stretch_gas = arguments.checkpoint_gas,
                    .file = arguments.state},
                   deliver);
}

}  // namespace

void add_run(const Group& root, const wasm::CompilerProgram& compiler) {
  auto arguments = std::make_shared<RunArguments>();
  CLI::App* verb = root.add(
      {"run", "Run a program on this machine, in the sandbox that nodes use, without a server",
       kPlain, "fit.wasm --file data.csv --out results -- --rate 0.1"},
      arguments, [compiler](const RunArguments& given) { return run(given, compiler); });
  add_path(*verb, "program", arguments->module, "WebAssembly file, binary or text")->required();
  begin_options(*verb, "Program and input");
  add_repeated(*verb, "--argv,ARGS", arguments->argv,
               "the program's arguments; put any that begin with - after --")
      ->option_text("ARG");
  add_repeated(*verb, "--env", arguments->env,
               "an environment variable for the program, as K=V; can be repeated")
      ->option_text("K=V");
  add_path(*verb, "--input", arguments->input,
           "file to use as the program's input, or - for standard input");
  add_count(*verb, "--seed", arguments->seed, "seed for the program's random numbers")
      ->capture_default_str();
  declare_codes_and_clock(*verb, arguments->success_codes, arguments->running_clock);
  begin_options(*verb, "Files");
  declare_files(*verb, arguments->files);
  auto* out = verb->add_option("--out", arguments->out,
                               "folder for the files that the program writes under /out")
                  ->type_name("FOLDER");
  add_count(*verb, "--out-mb", arguments->out_mb,
            "limit on the total size of the files under /out, in MiB")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{1} << 20))
      ->needs(out)
      ->capture_default_str();
  declare_scratch(*verb, arguments->scratch_mb, arguments->dev_null);
  begin_options(*verb, "Limits");
  add_count(*verb, "--gas", arguments->gas, "instruction limit, such as 1e12 (default: none)")
      ->default_str("");
  add_count(*verb, "--memory-mb", arguments->memory_mb, "memory limit in MiB")
      ->check(CLI::Range(1U, 4096U))
      ->default_str(std::to_string(model::Limits().memory_mb));
  add_count(*verb, "--output-bytes", arguments->output_bytes, "limit on the output, in bytes")
      ->capture_default_str();
  add_seconds(*verb, "--max-time-sec", arguments->max_time_sec,
              "time limit of this start (default: 3600 seconds, or 30d with --checkpoints)");
  verb->add_flag("--partial", arguments->partial,
                 "after a crash or at a limit, still write the incomplete output and files");
  begin_options(*verb, "Long runs");
  verb->add_flag("--checkpoints", arguments->checkpoints,
                 "save the program every ten minutes and on Ctrl-C, and continue it when the same "
                 "command starts again");
  add_gas(*verb, "--checkpoint-gas", arguments->checkpoint_gas,
          "save after this much gas instead of ten minutes; implies --checkpoints")
      ->check(CLI::Range(std::uint64_t{1}, model::kMaxCheckpointedGas));
  add_path(*verb, "--state", arguments->state,
           "file for the saved program; implies --checkpoints (default: one under "
           "$XDG_STATE_HOME or ~/.local/state)");
}

}  // namespace vcp::cli
