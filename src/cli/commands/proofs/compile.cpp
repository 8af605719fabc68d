// SPDX-License-Identifier: Apache-2.0
// Compiles WebAssembly functions to circuits on the local machine.

#include "vcp/wasm2r1cs/compile.hpp"

#include "base/files/file_kinds.hpp"
#include "base/files/files.hpp"
#include "base/files/output_file.hpp"
#include "base/output/warning.hpp"
#include "commands/command.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/module_info.hpp"

namespace vcp::cli {

namespace {

struct CompileArguments {
  std::string module;
  std::string out;
  wasm2r1cs::Options options;
};

Result<Exit> compile(const CompileArguments& arguments) {
  const std::string& out = arguments.out.empty() ? arguments.options.function : arguments.out;
  const FileArguments files{
      .inputs = {{"MODULE", arguments.module, FileKind::wasm}},
      .outputs = {{"NAME.r1cs", out + ".r1cs", FileKind::r1cs},
                  {"NAME.witness.wasm", out + ".witness.wasm", FileKind::wasm},
                  {"NAME.json", out + ".json", FileKind::manifest}}};
  VCP_TRY(files.check_outputs());
  // This executable can act as the compiler, because its main() calls CompilerProgram::enter().
  const wasm::Compiler compiler(wasm::CompilerProgram::at("/proc/self/exe"));
  auto binary = read_file(arguments.module, wasm::ShapeLimits{}.module_bytes);
  if (binary && !wasm::is_binary(*binary)) binary = compiler.wat_to_wasm(*binary);
  VCP_TRY(binary);
  VCP_TRY_ASSIGN(const auto made, wasm2r1cs::compile(*binary, arguments.options, compiler));
  for (const auto& [ending, bytes] :
       {std::pair(".r1cs", &made.r1cs), std::pair(".witness.wasm", &made.witness_generator),
        std::pair(".json", &made.manifest)}) {
    VCP_TRY(write_file(out + ending, *bytes, 0666));
  }
  for (const std::string& warning : made.warnings) print_warning(warning);
  return print(std::to_string(made.constraints) + " constraints\n");
}

}  // namespace

void add_compile(const Group& circuits) {
  auto arguments = std::make_shared<CompileArguments>();
  wasm2r1cs::Options& options = arguments->options;
  CLI::App* verb = circuits.add(
      {"compile",
       "Compile a WebAssembly function to a circuit: NAME.r1cs, NAME.witness.wasm, NAME.json",
       kPlain, "loan.wasm --function score --private 0"},
      arguments, compile);
  verb->add_option("MODULE", arguments->module, "WebAssembly file, binary or text")->required();
  verb->add_option("--function", options.function,
                   "exported function to compile: one that takes integers, or a reactor's run, "
                   "which takes and returns bytes")
      ->required();
  verb->add_option("--private", options.private_arguments,
                   "zero-based positions of the arguments to keep private, such as 1,2; the proof "
                   "contains only a commitment to them")
      ->delimiter(',');
  add_path(*verb, "-o,--output", arguments->out,
           "NAME of the output files (default: the function's name)");
  verb->add_option(
          "--max-rounds", options.max_rounds,
          "maximum iterations of a loop whose end depends on the arguments; without this flag, a "
          "loop that the program itself bounds is unrolled completely")
      ->check(CLI::Range(1U, 1'000'000U))
      ->each([&options](const std::string&) { options.max_rounds_is_explicit = true; })
      ->capture_default_str();
  add_bounded(*verb, "--input-bytes", options.input_bytes, 0U, 65'536U,
              "maximum input size of a reactor's run, in bytes");
  add_bounded(*verb, "--output-bytes", options.output_bytes, 0U, 65'536U,
              "maximum output size of a reactor's run, in bytes, if it depends on the input");
  add_bounded(*verb, "--max-constraints", options.max_constraints, 1U, 1U << 26U,
              "fail if the circuit needs more constraints than this");
  verb->add_option(
          "--revision", options.revision,
          "compiler revision: 1 produces the same circuits as vcp 0.2.0, 2 often smaller ones "
          "(default: 1 if that is sufficient, otherwise 2)")
      ->check(CLI::Range(1U, 2U));
}

}  // namespace vcp::cli
