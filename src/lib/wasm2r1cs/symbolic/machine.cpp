// SPDX-License-Identifier: Apache-2.0
#include "machine.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "activation.hpp"
#include "r1cs/advice.hpp"
#include "vcp/wasm/reader.hpp"

namespace vcp::wasm2r1cs {
namespace {

constexpr std::uint32_t kMaxCallDepth = 256;

}  // namespace

Machine::Machine(Module& module, Network& network, Loops& loops, std::uint32_t revision)
    : module_(module),
      network_(network),
      loops_(loops),
      words_(network),
      path_words_(network, words_, revision >= 2),
      access_(network, words_),
      state_{.globals = {}, .memory = Memory(network, module.memory_pages())} {
  if (module.memory_pages() > kMaxPages) {
    wasm::refuse(fmt::format("the memory begins with {} pages; at most {} are allowed for a proof",
                             module.memory_pages(), kMaxPages));
  }
}

void Machine::start() {
  for (const Global& global : module_.globals()) {
    state_.globals.push_back(Words::constant(global.value, global.width));
  }
  for (const DataSegment& segment : module_.data()) {
    if (segment.is_active()) {
      state_.memory.set(*segment.address, segment.bytes);
    } else {
      state_.globals.push_back(Words::constant(0, 32));
    }
  }
  if (module_.start()) call(*module_.start(), {});
}

std::vector<Word> Machine::call(std::uint32_t function, std::vector<Word> arguments) {
  State state = std::move(state_);
  state.stack = std::move(arguments);
  std::optional<State> end;
  try {
    end = run(function, std::move(state));
  } catch (wasm::Refusal& refusal) {
    explain(refusal);
    throw;
  }
  if (!end) {
    const bool is_cut =
        std::ranges::any_of(loops_.records(), [](const auto& loop) { return loop.second.is_cut; });
    wasm::refuse(fmt::format("the program traps whatever its arguments are{}: in {}",
                             is_cut ? ", or needs more rounds of a loop than --max-rounds" : "",
                             module_.describe(function)));
  }
  state_ = std::move(*end);
  return std::exchange(state_.stack, {});
}

std::optional<State> Machine::run(std::uint32_t function, State state) {
  if (++depth_ > kMaxCallDepth) {
    wasm::refuse(
        fmt::format("calls are nested more than {} deep: the recursion depth must be bounded at "
                    "compile time. Write the recursion as a loop",
                    kMaxCallDepth));
  }
  const std::uint32_t caller = network_.origin();
  network_.set_origin(function + 1);
  auto end = Activation(*this, function, std::move(state)).run();
  network_.set_origin(caller);
  --depth_;
  return end;
}

void Machine::merge(State& state, const State& other) {
  if (state.memory.size() != other.memory.size()) {
    wasm::refuse(
        fmt::format("memory.grow under a condition that depends on the inputs cannot be proved. {}",
                    advice::kAllocation));
  }
  const auto choose = [&](Word others, Word own) {
    return path_words_.merge(other.active, others, other.known, own, state.known);
  };
  for (const auto words : {&State::globals, &State::locals, &State::stack}) {
    for (std::size_t i = 0; i < (other.*words).size(); ++i) {
      (state.*words)[i] = choose((other.*words)[i], (state.*words)[i]);
    }
  }
  access_.merge(state.memory, other.memory, choose);
  state.active = network_.either(state.active, other.active);
  const auto differ = std::ranges::mismatch(state.facts, other.facts);  // keep the common prefix
  state.facts.erase(differ.in1, state.facts.end());
  state.known = path_words_.join(state.known, other.known);
}

void Machine::explain(wasm::Refusal& refusal) const {
  std::string& message = refusal.error.message;
  for (const auto& [caller, offset, callee] : calls_) {
    const std::string name = module_.name(callee);
    if (advice::is_allocator(name)) {
      message = fmt::format(
          "allocating memory in a way that depends on the inputs cannot be proved (a call of {} in "
          "{}). {}",
          name, module_.location(caller, offset), advice::kAllocation);
      return;
    }
    if (refusal.error.code == Code::too_large &&
        std::ranges::count(calls_, callee, &Call::callee) > 2) {
      message += fmt::format(". If the recursion of {} goes too deep, write it as a loop", name);
      return;
    }
  }
}

}  // namespace vcp::wasm2r1cs
