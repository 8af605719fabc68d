// SPDX-License-Identifier: Apache-2.0
// Compares the sandbox with the oracle on the calls of WebAssembly/testsuite. VCP_WASM_SUITE names
// a checkout. The results that the suite expects are not read, because they allow any NaN and say
// nothing about gas.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "lib/wasm/sandbox.hpp"
#include "lib/wasm2r1cs/expression.hpp"
#include "oracle/adapter.hpp"
#include "oracle/commands.hpp"
#include "oracle/comparison.hpp"
#include "oracle/pausing.hpp"
#include "vcp/wasm/decoder.hpp"

namespace vcp::wasm {
namespace {

using wasm2r1cs::Expression;

/// Returns the binary of a module in the text format, or nullopt if the text is not one.
std::optional<std::string> try_to_assemble(std::string_view text) {
  ByteVector binary;
  if (ErrorPtr(wasmtime_wat2wasm(text.data(), text.size(), binary.get())) != nullptr) {
    return std::nullopt;
  }
  return std::string(binary.view());
}

/// Returns the call that `(invoke "name" constant…)` makes, as a call of the function's adapter.
/// The assembler reads the name and the constants, as those of an export and of globals.
Step read_invocation(const Expression& invoke, const DecodedModule& module) {
  std::string text = "(module";
  for (const Expression& item : invoke.items) {
    const std::string_view type = item.head().substr(0, item.head().find('.'));
    if (item.text.starts_with('"')) text += fmt::format("(func (export {}))", item.text);
    // An adapter takes no words for a reference.
    if (!type.empty() && type != "ref") text += fmt::format("(global {} {})", type, item.text);
  }
  const std::string binary = try_to_assemble(text + ")").value();
  const DecodedModule call = decode(binary).value();

  Step step{.function = adapter_name(module.find_function(call.exports.at(0).name).value())};
  const auto add = [&step](std::uint64_t bits, int words) {
    for (; words > 0; --words, bits >>= 32)
      step.arguments.push_back(static_cast<std::int32_t>(bits));
  };
  for (const auto& [type, value] : call.globals) {
    if (const auto bits = value.evaluate({})) {
      add(*bits, type == ValueType::i32 || type == ValueType::f32 ? 1 : 2);
    } else {
      Reader vector(value.encoding.substr(2));
      for (int half = 0; half < 2; ++half) add(vector.fixed(8), 2);
    }
  }
  step.arguments.resize(kAdapterWords);
  return step;
}

/// A module of a script, and the calls that the script makes of it.
struct ScriptModule {
  std::string_view text;
  std::vector<const Expression*> invocations = {};
};

std::vector<ScriptModule> modules_of(const std::vector<Expression>& commands) {
  std::vector<ScriptModule> modules;
  std::map<std::string_view, std::size_t> named;
  for (const Expression& command : commands) {
    const bool is_assertion = command.head().starts_with("assert_");
    if (command.head() == "assert_invalid" || command.head() == "assert_malformed") continue;
    const Expression& action = is_assertion ? command.items.at(1) : command;
    const std::string_view name = action.items.size() > 1 ? action.items[1].text : "";
    if (action.head() == "module") {
      named[name] = modules.size();
      if (!is_assertion) named["current"] = modules.size();
      modules.push_back({.text = action.text});
    } else if (action.head() == "invoke") {
      const auto target = named.find(name.starts_with('$') ? name : "current");
      if (target != named.end()) modules[target->second].invocations.push_back(&action);
    }
  }
  return modules;
}

using Check = testing::AssertionResult (*)(const std::string& binary, std::span<const Step> steps);

/// Returns the number of calls compared, or nullopt if the module has imports or other features.
std::optional<std::size_t> compare_module(const ScriptModule& script, Check check) {
  const auto binary = try_to_assemble(script.text);
  if (!binary || !oracle_accepts(*binary)) return std::nullopt;
  const auto module = decode(*binary);
  if (!module || !module->imports.empty()) return std::nullopt;
  if (module->memory_min_bytes() > CallLimits().memory_bytes) return std::nullopt;

  std::vector<Step> steps;
  for (const Expression* invoke : script.invocations) {
    steps.push_back(read_invocation(*invoke, *module));
  }
  steps.push_back({std::string(kStateFunction), std::vector(kAdapterWords, 0)});
  EXPECT_TRUE(check(with_adapters(*binary), steps)) << script.text.substr(0, 300);
  return script.invocations.size();
}

void compare_suite(Check check) {
  const char* suite = std::getenv("VCP_WASM_SUITE");
  ASSERT_NE(suite, nullptr) << "VCP_WASM_SUITE names no checkout of the suite";
  std::set<std::filesystem::path> files;
  for (const auto& entry : std::filesystem::directory_iterator(suite)) {
    if (entry.path().extension() == ".wast") files.insert(entry.path());
  }
  files.erase(std::filesystem::path(suite) / "annotations.wast");  // Its tokens need a real lexer.

  std::size_t modules = 0;
  std::size_t calls = 0;
  std::size_t refused = 0;
  for (const std::filesystem::path& file : files) {
    SCOPED_TRACE(file.filename().string());
    const std::string text = read_test_file(file);
    const std::vector<Expression> commands = wasm2r1cs::read_expressions(text);
    for (const ScriptModule& script : modules_of(commands)) {
      const auto compared = compare_module(script, check);
      ++(compared ? modules : refused);
      calls += compared.value_or(0);
    }
  }
  std::cout << fmt::format("{} calls of {} modules compared; {} modules refused\n", calls, modules,
                           refused);
  EXPECT_GT(calls, 40'000U);
}

TEST(SpecificationSuite, AgreesWithTheOracle) {
  compare_suite([](const std::string& binary, std::span<const Step> steps) {
    return Comparison(binary).agrees_on_script(steps);
  });
}

TEST(SpecificationSuite, IsUnchangedByPauses) {
  compare_suite([](const std::string& binary, std::span<const Step> steps) {
    return is_unchanged_by_pauses(binary, steps, 100'000'000);
  });
}

}  // namespace
}  // namespace vcp::wasm
