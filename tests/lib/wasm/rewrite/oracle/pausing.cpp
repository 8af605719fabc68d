// SPDX-License-Identifier: Apache-2.0
#include "pausing.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <random>
#include <set>
#include <stdexcept>
#include <utility>

#include "compile/artifact.hpp"
#include "encoding.hpp"
#include "lib/wasm/sandbox.hpp"
#include "machine/machine.hpp"
#include "rewrite/browser/browser_module.hpp"
#include "rewrite/browser/globals.hpp"
#include "run/wasmtime_machine.hpp"
#include "vcp/base/try.hpp"
#include "wasi/wasi.hpp"

namespace vcp::wasm {
namespace {

template <class T>
T required(Result<T> result) {
  if (!result) throw std::runtime_error(result.error().message);
  return std::move(result).value();
}

const std::shared_ptr<Runtime>& own_runtime() {
  static const auto kRuntime = std::make_shared<Runtime>();
  return kRuntime;
}

void load_variant(Program& program, const std::string& binary, const std::string& artifact,
                  Variant variant) {
  required(load_program(program, own_runtime(), required(inspect(binary)),
                        required(read_artifact(artifact))));
  if (variant == Variant::ordinary) return;
  program.pausable =
      std::make_unique<PausableProgram>(*own_runtime()->engine, binary, compile_second_copy);
}

Snapshot snapshot_of(WasmtimeCall& call) {
  return {.gas = static_cast<Call&>(call).gas_used(),
          .memory = std::string(call.read(0, static_cast<std::uint32_t>(call.memory.size))),
          .was_refused_memory = call.memory.over_limit};
}

Snapshot ending_of(Run& run) {
  Snapshot ending = snapshot_of(run.state());
  ending.outcome = run.finish();
  return ending;
}

std::string describe_snapshot(const Snapshot& snapshot) {
  if (!snapshot.outcome) return fmt::format("a pause at gas {}", snapshot.gas);
  const Outcome& outcome = *snapshot.outcome;
  // Cranelift may merge a load into a later instruction, and a second copy uses segments through
  // helpers. Such traps may name another place.
  const std::string& detail = outcome.detail;
  const bool may_move = detail.starts_with("memory access") || detail.starts_with("table access");
  return fmt::format("{}, gas {}, \"{}\", output \"{}\"", to_string(outcome.status),
                     outcome.gas_used, detail.substr(0, may_move ? detail.find(" in ") : SIZE_MAX),
                     outcome.output);
}

testing::AssertionResult are_equal(const Snapshot& expected, const Snapshot& actual) {
  const std::string wanted = describe_snapshot(expected);
  if (const std::string found = describe_snapshot(actual); found != wanted) {
    return testing::AssertionFailure() << found << " instead of " << wanted;
  }
  if (expected.state != actual.state)
    return testing::AssertionFailure() << "other frames in " << wanted;
  const bool has_failed = expected.outcome && expected.outcome->status != RunStatus::ok;
  if (has_failed || expected.memory == actual.memory) return testing::AssertionSuccess();
  return testing::AssertionFailure() << "another memory in " << wanted;
}

}  // namespace

/// Runs the variant for browsers on Wasmtime. It cannot tell the reason for a trap.
class PausedCommand::BrowserLikeEngine final : public WasmtimeMachine {
 public:
  BrowserLikeEngine(PausedCommand& command, Run& run)
      : WasmtimeMachine(run, command.for_browsers_),
        command_(command),
        run_(run),
        call_(run.state()) {}

  bool instantiate(std::function<void(std::uint32_t)> hook) override {
    const bool exists =
        WasmtimeMachine::instantiate([this, inner = std::move(hook)](std::uint32_t offset) {
          load_gas();
          inner(offset);
          save_gas();
        });
    if (exists) set(AddedGlobal::memory_pages, call_.invocation.limits.memory_bytes / kPageBytes);
    return exists;
  }

  std::optional<std::uint32_t> call_helper(std::uint32_t link, std::uint32_t argument) override {
    save_gas();
    const auto result = WasmtimeMachine::call_helper(link, argument);
    load_gas();
    if (get(AddedGlobal::over_limit).i32 != 0) run_.state().memory.over_limit = true;
    return result;
  }

  bool add_second_copy(std::uint32_t function) override {
    ModulePtr& copy = command_.copies_for_browsers_[function];
    if (copy == nullptr) {
      const std::string binary =
          required(second_copy_for_browsers(command_.for_browsers_.pausable->plan(), function));
      copy = required(
          load_machine_code(*own_runtime()->engine, required(compile_second_copy(binary, {}))));
    }
    return !linked_.insert(function).second || link(*copy);
  }

  void set_pause_limit(std::uint64_t gas) override {
    set(AddedGlobal::pause_limit, gas - call_.gas_limit());
  }
  void set_depth(std::uint32_t depth) override { set(AddedGlobal::depth, depth); }

 private:
  void save_gas() { set(AddedGlobal::gas, call_.gas_used() - call_.gas_limit()); }
  void load_gas() {
    call_.gas_used() = static_cast<std::uint64_t>(get(AddedGlobal::gas).i64) + call_.gas_limit();
  }

  wasmtime_global_t global(AddedGlobal which) {
    return run_.find_export(kAddedGlobals[std::to_underlying(which)].name).value().of.global;
  }

  wasmtime_valunion_t get(AddedGlobal which) {
    const wasmtime_global_t item = global(which);
    wasmtime_val_t value;
    wasmtime_global_get(run_.context(), &item, &value);
    return value.of;
  }

  void set(AddedGlobal which, std::uint64_t number) {
    const wasmtime_global_t item = global(which);
    wasmtime_val_t value{.kind = WASMTIME_I64, .of = {.i64 = static_cast<std::int64_t>(number)}};
    if (kAddedGlobals[std::to_underlying(which)].type == ValueType::i32) value.kind = WASMTIME_I32;
    EXPECT_EQ(ErrorPtr(wasmtime_global_set(run_.context(), &item, &value)), nullptr);
  }

  PausedCommand& command_;
  Run& run_;
  Call& call_;
  std::set<std::uint32_t> linked_;
};

class PausedCommand::Instance {
 public:
  Instance(PausedCommand& command, bool as_browser)
      : run_(as_browser ? command.for_browsers_ : command.pausable_, command.invocation_),
        scope_(run_.state().memory),
        engine_(as_browser ? std::make_unique<BrowserLikeEngine>(command, run_)
                           : std::make_unique<WasmtimeMachine>(run_, command.pausable_)),
        machine_(run_.state(), command.pausable_.pausable->plan(), *engine_) {
    open_tree(run_.state());
    exists_ = machine_.instantiate();
  }

  Result<> restore(const Snapshot& from) {
    VCP_TRY(machine_.restore(from.state.value()));
    EXPECT_TRUE(machine_.grow_memory(static_cast<std::uint32_t>(from.memory.size() / kPageBytes)));
    run_.state().write(0, from.memory);
    run_.state().memory.over_limit = from.was_refused_memory;
    return {};
  }

  Snapshot run(std::uint64_t until_gas) {
    if (!exists_ || !machine_.run(until_gas)) return ending_of(run_);
    Snapshot pause = snapshot_of(run_.state());
    pause.state = machine_.save();
    return pause;
  }

 private:
  Run run_;
  MemoryUse::Scope scope_;
  std::unique_ptr<WasmtimeMachine> engine_;
  Machine machine_;
  bool exists_ = false;
};

PausedCommand::PausedCommand(std::string binary, Invocation invocation)
    : binary_(std::move(binary)), invocation_(std::move(invocation)) {
  const Compiler own = compiler({.threads = 1});
  load_variant(ordinary_, binary_, required(own.compile(binary_)), Variant::ordinary);
  load_variant(pausable_, binary_, required(own.compile(binary_, {}, Variant::pausable)),
               Variant::pausable);
  if (!ordinary_.info.imports.empty()) return;
  const BrowserModule module = required(rewrite_for_browsers(binary_, Variant::pausable));
  RewrittenModule header;
  header.instantiation_gas = module.instantiation_gas;
  load_variant(for_browsers_, binary_,
               artifact_header(header) + required(compile_second_copy(module.binary, {})),
               Variant::pausable);
}

Snapshot PausedCommand::run_uninterrupted() const {
  Run run(ordinary_, invocation_);
  const MemoryUse::Scope scope(run.state().memory);
  open_tree(run.state());
  if (run.instantiate(*ordinary_.instance_pre)) run.call("_start", {});
  return ending_of(run);
}

Result<Snapshot> PausedCommand::run(const Snapshot* from, std::uint64_t until_gas,
                                    bool as_browser) {
  Instance instance(*this, as_browser);
  if (from != nullptr) VCP_TRY(instance.restore(*from));
  return instance.run(until_gas);
}

testing::AssertionResult PausedCommand::is_unchanged_by_pauses() {
  const Snapshot expected = run_uninterrupted();
  const bool restores = ordinary_.info.imports.empty();
  pauses_.clear();
  {
    // The pauses of a large memory are few, because each one keeps a copy.
    const std::uint64_t density = restores && expected.memory.size() > (1U << 20) ? 1 : 32;
    std::mt19937_64 random(1);
    Instance instance(*this, false);
    Snapshot next = instance.run(0);
    for (const std::uint64_t first = next.gas; !next.outcome;) {
      if (!restores) next.memory = std::string();
      const std::uint64_t until = next.gas + 1 + random() % ((next.gas - first) / density + 1);
      pauses_.push_back(std::exchange(next, instance.run(until)));
    }
    if (auto same = are_equal(expected, next); !same) return same << ", in one instance";
  }
  return restores ? restores_each_state(expected) : testing::AssertionSuccess();
}

// A run passes up to two of the pauses, which shows that a state does not depend on them.
testing::AssertionResult PausedCommand::restores_each_state(const Snapshot& ending) {
  for (std::size_t i = 0; i < pauses_.size(); ++i) {
    if (!pauses_[i].state) continue;
    const std::size_t later = i + 1 + i % 3;
    const bool ends = later >= pauses_.size();
    const Snapshot& expected = ends ? ending : pauses_[later];
    for (const bool as_browser : {false, true}) {
      if (as_browser && expected.outcome && expected.outcome->status != RunStatus::ok) continue;
      const Snapshot actual =
          required(run(&pauses_[i], ends ? UINT64_MAX : expected.gas, as_browser));
      if (auto same = are_equal(expected, actual); !same) {
        return same << ", restored at gas " << pauses_[i].gas
                    << (as_browser ? " for browsers" : "");
      }
    }
  }
  return testing::AssertionSuccess();
}

testing::AssertionResult is_unchanged_by_pauses(const std::string& binary,
                                                std::span<const Step> steps, std::uint64_t gas) {
  const DecodedModule module = required(decode(binary));
  if (module.find_function("_start")) return testing::AssertionFailure() << "_start is taken";
  const Oracle oracle(binary);
  std::vector<Step> kept(steps.begin(), steps.end());
  std::vector<Step> failing;
  std::vector<std::int32_t> results = oracle.run(kept, gas).results;
  for (; results.size() < kept.size(); results = oracle.run(kept, gas).results) {
    failing = {kept[results.size()]};
    kept.erase(kept.begin() + std::ssize(results));
  }
  std::ranges::copy(failing, std::back_inserter(kept));

  std::string body = encode::bytes({0});  // no locals
  for (std::size_t i = 0; i < kept.size(); ++i) {
    const std::uint32_t function = module.find_function(kept[i].function).value();
    body += encode::bytes({0x03, 0x40, 0x0b});  // An empty loop is a site between the calls.
    for (const std::int32_t argument : kept[i].arguments) body += encode::i32_const(argument);
    body += encode::indexed(0x10, function);
    if (module.function_type(function).results.empty()) continue;
    body += encode::i32_const(i < results.size() ? results[i] : 0);
    body += encode::bytes({0x47, 0x04, 0x40, 0x00, 0x0b});  // i32.ne, if, unreachable, end
  }
  const encode::Function start{.type = {}, .body = body, .name = "_start"};
  return PausedCommand(encode::with_functions(binary, std::span(&start, 1)),
                       {.limits = {.gas = gas}})
      .is_unchanged_by_pauses();
}

}  // namespace vcp::wasm
