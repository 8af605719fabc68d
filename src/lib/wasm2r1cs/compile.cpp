// SPDX-License-Identifier: Apache-2.0
#include "vcp/wasm2r1cs/compile.hpp"

#include <algorithm>
#include <utility>

#include "r1cs/advice.hpp"
#include "r1cs/build.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/decoder.hpp"
#include "vcp/zk/setup.hpp"

namespace vcp::wasm2r1cs {
namespace {

void write_options(json::Writer& out, const Options& options, std::uint32_t revision,
                   bool is_reactor) {
  out.key("options").begin_object().key("private").begin_array();
  for (const std::uint32_t argument : options.private_arguments) {
    out.number(std::uint64_t{argument});
  }
  out.end_array();
  // Passing these options as flags must reproduce the circuit.
  if (revision == 1 || !options.finishes_bounded_loops()) {
    out.member("max_rounds", std::uint64_t{options.max_rounds});
  }
  if (revision > 1) out.member("revision", std::uint64_t{revision});
  // Revision 2 cuts a bounded loop that would exceed this limit.
  if (revision > 1 && options.max_constraints != Options{}.max_constraints) {
    out.member("max_constraints", std::uint64_t{options.max_constraints});
  }
  if (is_reactor) {
    out.member("input_bytes", std::uint64_t{options.input_bytes});
    out.member("output_bytes", std::uint64_t{options.output_bytes});
  }
  out.end_object();
}

/// Writes the number of constraints of each function, the most expensive function first.
void write_costs(json::Writer& out, const Module& module, const std::vector<std::uint32_t>& rows) {
  std::vector<std::pair<std::int64_t, std::size_t>> costs;  // negated, so the largest sorts first
  for (std::size_t i = 0; i < rows.size(); ++i) {
    if (rows[i] > 0) costs.emplace_back(-std::int64_t{rows[i]}, i);
  }
  std::ranges::sort(costs);
  out.key("constraints_by_function").begin_array();
  for (const auto& [less, origin] : costs) {
    out.begin_object();
    out.member("function", origin == 0 ? "(inputs and outputs)"
                                       : module.name(static_cast<std::uint32_t>(origin - 1)));
    out.member("constraints", -less).end_object();
  }
  out.end_array();
}

std::string describe(std::string_view binary, const Options& options, bool is_reactor,
                     const Module& module, const BuildResult& built, const Circuit& circuit) {
  const Lowered& lowered = built.lowered;
  std::string text;
  json::Writer out(text);
  out.begin_object().member("module", sha256(binary).to_string());
  out.member("function", options.function);
  write_options(out, options, built.revision, is_reactor);
  // Users compare manifests, so this stays as it was when both revisions were first released.
  out.member("compiler", "ambient-vcp 0.2.0");
  out.member("r1cs", sha256(circuit.r1cs).to_string());
  out.member("witness_generator", sha256(circuit.witness_generator).to_string());
  out.key("input_signals").begin_array();
  for (const InputSignal& signal : lowered.inputs) {
    out.begin_object().member("name", signal.name);
    out.member("values", std::uint64_t{signal.values.size()}).end_object();
  }
  out.end_array();
  if (!is_reactor) {
    out.key("arguments").begin_array();
    for (const auto& value : lowered.inputs.back().values) {
      out.string(value.bits == 32 ? "i32" : "i64");
    }
    out.end_array();
  }
  out.key("public_signals").begin_array();
  for (const std::string& meaning : lowered.meanings) out.raw("{" + meaning + "}");
  out.end_array().member("constraints", std::uint64_t{circuit.constraints});
  write_costs(out, module, built.constraints.rows_by_origin);
  out.end_object();
  return text + "\n";
}

Result<Circuit> compile_checked(wasm::DecodedModule decoded, const wasm::ModuleInfo& info,
                                const Options& options, const wasm::Compiler& compiler) {
  const std::string_view binary = decoded.binary;
  Module module(std::move(decoded));
  const BuildResult built = build(module, info, options);
  const Lowered& lowered = built.lowered;
  const Constraints& constraints = built.constraints;
  std::vector<InputSignal> inputs = lowered.inputs;
  for (InputSignal& signal : inputs) {
    for (auto& value : signal.values) value.place = constraints.places[value.place];
  }
  VCP_TRY_ASSIGN(auto generator,
                 make_generator(constraints, inputs, lowered.network.reasons(), compiler));
  const Signals& signals = lowered.signals;
  Circuit circuit{.r1cs = zk::to_r1cs(
                      {.wires = constraints.wires,
                       .public_outputs = static_cast<std::uint32_t>(signals.public_outputs()),
                       .public_inputs = static_cast<std::uint32_t>(signals.public_inputs.size()),
                       .private_inputs = static_cast<std::uint32_t>(signals.private_inputs.size()),
                       .constraints = constraints.rows.count()},
                      constraints.rows.bytes()),
                  .witness_generator = std::move(generator),
                  .manifest = {},
                  .constraints = constraints.rows.count(),
                  .warnings = warnings(built, module, options)};
  const bool is_reactor = info.abi == wasm::Abi::reactor && options.function == "run";
  circuit.manifest = describe(binary, options, is_reactor, module, built, circuit);
  return circuit;
}

}  // namespace

Result<Circuit> compile(std::string_view module, const Options& options,
                        const wasm::Compiler& compiler) {
  VCP_TRY_ASSIGN(wasm::DecodedModule decoded, wasm::decode(module));
  const auto info = wasm::check_interface(decoded);
  if (!info) {
    Error error = info.error().error;
    error.message += advice::for_imports(info.error());
    return std::unexpected(std::move(error));
  }
  VCP_TRY(compiler.validate(module));
  try {
    return compile_checked(std::move(decoded), *info, options, compiler);
  } catch (const wasm::Refusal& refusal) {
    return std::unexpected(refusal.error);
  }
}

}  // namespace vcp::wasm2r1cs
