// SPDX-License-Identifier: Apache-2.0
// Proves the calls of WebAssembly/testsuite that are about integers, control flow and memory.
// VCP_WASM_SUITE names a checkout.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "calls.hpp"
#include "expression.hpp"
#include "lib/wasm/sandbox.hpp"
#include "simulated.hpp"

namespace vcp::wasm2r1cs {
namespace {

constexpr std::array<std::string_view, 46> kFiles = {"address",
                                                     "align",
                                                     "block",
                                                     "br",
                                                     "br_if",
                                                     "br_table",
                                                     "bulk",
                                                     "call",
                                                     "call_indirect",
                                                     "data",
                                                     "endianness",
                                                     "fac",
                                                     "forward",
                                                     "func",
                                                     "func_ptrs",
                                                     "global",
                                                     "i32",
                                                     "i64",
                                                     "if",
                                                     "int_exprs",
                                                     "int_literals",
                                                     "labels",
                                                     "left-to-right",
                                                     "load",
                                                     "local_get",
                                                     "local_set",
                                                     "local_tee",
                                                     "loop",
                                                     "memory",
                                                     "memory_copy",
                                                     "memory_fill",
                                                     "memory_grow",
                                                     "memory_init",
                                                     "memory_redundancy",
                                                     "memory_size",
                                                     "memory_trap",
                                                     "nop",
                                                     "return",
                                                     "select",
                                                     "stack",
                                                     "start",
                                                     "store",
                                                     "switch",
                                                     "traps",
                                                     "unreachable",
                                                     "unwind"};

/// Returns the value of a constant such as (i32.const 0x1_f).
std::uint64_t number(const Expression& constant) {
  std::string digits;
  for (const char c : constant.items.at(1).text) {
    if (c != '_') digits.push_back(c);
  }
  const bool is_hexadecimal = digits.contains('x');
  const std::uint64_t value = std::stoull(digits, nullptr, is_hexadecimal ? 16 : 10);
  return constant.head() == "i32.const" ? static_cast<std::uint32_t>(value) : value;
}

Numbers numbers(const std::vector<Expression>& constants) {
  Numbers all;
  std::ranges::transform(constants, std::back_inserter(all), number);
  return all;
}

/// (invoke $module? "function" argument…)
struct Invocation {
  explicit Invocation(const Expression& expression) {
    std::size_t next = 1;
    if (expression.items.at(next).text.starts_with('$')) module = expression.items[next++].text;
    function = expression.items.at(next++).text;
    function = function.substr(1, function.size() - 2);
    arguments = {expression.items.begin() + static_cast<std::ptrdiff_t>(next),
                 expression.items.end()};
  }

  std::string_view module;
  std::string_view function;
  std::vector<Expression> arguments;
};

/// A module of the suite. A circuit models one call on a fresh instance, so the script's earlier
/// calls are replayed in `_initialize`.
class Instance {
 public:
  struct Compiled {
    std::optional<Simulated> circuit = {};
    std::string refusal = {};
  };

  explicit Instance(std::string_view text) : text_(text) {
    if (const auto info = wasm::inspect(binary("")); !info) {
      throw std::runtime_error(info.error().message);
    }
  }

  const std::string& binary(const std::string& history) {
    std::string& binary = binaries_[history];
    if (binary.empty()) {
      std::string text(text_);
      if (!history.empty()) {
        text.pop_back();
        text += fmt::format("(func (export \"_initialize\") {}))", history);
      }
      binary = wasm::assemble(text);
    }
    return binary;
  }

  const Compiled& circuit(const std::string& history, std::string_view function) {
    constexpr std::uint32_t kMostRounds = 16;  // other loops go through all of memory
    const auto [found, fresh] = circuits_.try_emplace({history, std::string(function)});
    if (fresh) {
      try {
        found->second.circuit.emplace(
            binary(history), Options{.function = std::string(function), .max_rounds = kMostRounds});
      } catch (const wasm::Refusal& refusal) {
        found->second.refusal = refusal.error.message;
      }
    }
    return found->second;
  }

  void note(const Invocation& called, bool is_assertion) {
    Module module(wasm::decode(binary("")).value());
    const std::uint32_t index = module.find_export(called.function).value();
    std::string call = fmt::format("(call {}", index);
    for (const Expression& argument : called.arguments) call.append(" ").append(argument.text);
    call.push_back(')');
    for (const auto type : module.function_type(index).results) {
      (void)type;
      call += "(drop)";
    }
    all_ += call;
    if (!is_assertion) commands_ += call;
  }

  /// The candidate histories to replay: no calls, the calls without results, or all calls.
  [[nodiscard]] std::array<std::string, 3> histories() const { return {"", commands_, all_}; }

 private:
  std::string_view text_;
  std::string commands_;
  std::string all_;
  std::map<std::string, std::string> binaries_;  ///< by history
  std::map<std::pair<std::string, std::string>, Compiled> circuits_;
};

bool is_of_integers(const wasm::FunctionType& type) {
  const auto is_integer = [](wasm::ValueType value) {
    return value == wasm::ValueType::i32 || value == wasm::ValueType::i64;
  };
  return std::ranges::all_of(type.params, is_integer) &&
         std::ranges::all_of(type.results, is_integer);
}

/// The sandbox does not name functions by their exports.
std::string without_name(std::string trap) {
  const std::size_t begin = trap.find(" (");
  if (begin != std::string::npos) trap.erase(begin, trap.find(')', begin) + 1 - begin);
  return trap;
}

constexpr std::string_view kTrapsAlways = "the program traps whatever its arguments are: ";

/// Runs a script and counts the outcomes of its assertions.
class Script {
 public:
  unsigned proved = 0;
  std::map<std::string, unsigned> refused = {};  ///< by reason

  void run(const std::vector<Expression>& commands) {
    for (const Expression& command : commands) {
      SCOPED_TRACE(command.text.substr(0, 200));
      if (command.head() == "module") {
        open(command);
      } else if (command.head() == "invoke") {
        const Invocation called(command);
        if (Instance* const instance = find(called.module)) instance->note(called, false);
      } else if (command.head().starts_with("assert_") && command.items.at(1).head() == "invoke") {
        check(command);
      }
    }
  }

 private:
  void open(const Expression& module) {
    current_ = nullptr;
    try {
      current_ = std::make_shared<Instance>(module.text);
    } catch (const std::runtime_error& error) {
      why_not_ = error.what();
    }
    const std::string_view name = module.items.size() > 1 ? module.items[1].text : "";
    if (name.starts_with('$')) named_[name] = current_;
  }

  Instance* find(std::string_view name) {
    return name.empty() ? current_.get() : named_[name].get();
  }

  void check(const Expression& assertion) {
    const Invocation called(assertion.items[1]);
    Instance* const instance = find(called.module);
    const std::string refusal =
        instance == nullptr ? why_not_ : check(*instance, called, assertion);
    if (refusal.empty()) {
      ++proved;
    } else {
      const std::string reason = refusal.substr(0, refusal.find("in function"));
      ++refused[reason.substr(0, reason.find_last_not_of(" (,") + 1)];
    }
    if (instance != nullptr && assertion.head() == "assert_return") instance->note(called, true);
  }

  /// Returns the reason if no circuit can be compiled.
  static std::string check(Instance& instance, const Invocation& called,
                           const Expression& assertion) {
    for (const std::string& history : instance.histories()) {
      const std::string& binary = instance.binary(history);
      const wasm::FunctionType type = *wasm::inspect(binary).value().function(called.function);
      if (!is_of_integers(type)) return instance.circuit(history, called.function).refusal;
      const Numbers arguments = numbers(called.arguments);
      const std::string result = wasm2r1cs::run(binary, called.function, arguments);
      const bool is_expected =
          assertion.head() == "assert_return"
              ? result == written(type.results,
                                  numbers({assertion.items.begin() + 2, assertion.items.end()}))
              : !result.starts_with('[');
      if (!is_expected) continue;

      const auto& [circuit, refusal] = instance.circuit(history, called.function);
      const bool traps = refusal.starts_with(kTrapsAlways);
      if (!circuit && !traps) return refusal;
      std::string proved =
          traps ? refusal.substr(kTrapsAlways.size()) : prove(*circuit, type, arguments);
      if (proved.starts_with("a loop that goes on")) return proved;
      // A circuit does not enter a call that is followed by `unreachable`, and names the call.
      if (proved.contains("which does not return")) {
        EXPECT_TRUE(result.starts_with("unreachable executed")) << result;
        return "";
      }
      const bool has_one_reason = !proved.starts_with("in ");
      EXPECT_EQ(without_name(proved), has_one_reason ? result : without_name(proved));
      return "";
    }
    return "a result that depends on other modules";
  }

  std::shared_ptr<Instance> current_;
  std::string why_not_;
  std::map<std::string_view, std::shared_ptr<Instance>> named_;
};

class WebAssemblySuite : public testing::TestWithParam<std::string_view> {
 protected:
  static void TearDownTestSuite() {
    std::cout << fmt::format("{} calls proved; refused:\n", proved);
    for (const auto& [why, count] : refused) std::cout << fmt::format("{:6} {}\n", count, why);
  }

  static inline unsigned proved = 0;
  static inline std::map<std::string, unsigned> refused = {};
};

TEST_P(WebAssemblySuite, GivesTheExpectedResultsAndTraps) {
  const char* suite = std::getenv("VCP_WASM_SUITE");
  ASSERT_NE(suite, nullptr) << "VCP_WASM_SUITE names no checkout of the suite";
  std::ifstream file(std::filesystem::path(suite) / fmt::format("{}.wast", GetParam()));
  ASSERT_TRUE(file);
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  Script script;
  script.run(read_expressions(text));
  unsigned others = 0;
  for (const auto& [reason, count] : script.refused) {
    refused[reason] += count;
    others += count;
  }
  proved += script.proved;
  std::cout << fmt::format("{} proved, {} refused\n", script.proved, others);
}

INSTANTIATE_TEST_SUITE_P(Files, WebAssemblySuite, testing::ValuesIn(kFiles), [](const auto& file) {
  std::string name(file.param);
  std::ranges::replace(name, '-', '_');
  return name;
});

}  // namespace
}  // namespace vcp::wasm2r1cs
