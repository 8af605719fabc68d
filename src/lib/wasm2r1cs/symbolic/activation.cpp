// SPDX-License-Identifier: Apache-2.0
#include "activation.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "r1cs/advice.hpp"
#include "vcp/wasm/reader.hpp"

namespace vcp::wasm2r1cs {
namespace {

/// Copying this many words takes about as long as one instruction.
constexpr std::size_t kWordsPerStep = 4;

/// The cost of comparing an unknown number with a constant, in steps.
constexpr std::uint64_t kStepsToCompare = 8;

/// The number of facts that a path keeps. The oldest are dropped, as recent ones are more useful.
constexpr std::size_t kMaxFacts = 16;

unsigned width_of(wasm::ValueType type) {
  return type == wasm::ValueType::i32 || type == wasm::ValueType::f32 ? 32 : 64;
}

}  // namespace

Activation::Activation(Machine& machine, std::uint32_t index, State state)
    : machine_(machine),
      path_(machine.path_words_),
      index_(index),
      function_(machine.module_.function(index)),
      current_(std::move(state)) {
  current_->locals = std::exchange(current_->stack, {});
  machine_.network_.count_steps(function_.locals.size() / kWordsPerStep);
  for (const wasm::ValueType type : function_.locals) {
    current_->locals.push_back(Words::constant(0, width_of(type)));
  }
  labels_.push_back({.results = static_cast<unsigned>(function_.type->results.size()),
                     .end = function_.code.size() - 1,
                     .entry = current_->active});
}

std::optional<State> Activation::run() {
  try {
    while (!labels_.empty()) {
      if (!current_) pc_ = labels_.back().other ? labels_.back().else_index : labels_.back().end;
      machine_.network_.count_steps(1);
      step(function_.code[pc_++]);
    }
  } catch (const LocatedRefusal&) {
    throw;
  } catch (const wasm::Refusal& refusal) {
    LocatedRefusal located{refusal};
    // Append the location to the first sentence. Any later sentences are advice.
    std::string& message = located.error.message;
    message.insert(
        std::min(message.find(". "), message.size()),
        fmt::format(" (in {})", machine_.module_.location(index_, function_.code[pc_ - 1].offset)));
    throw located;
  }
  return std::move(current_);
}

void Activation::step(const Instruction& next) {
  if (!control(next) && !variable(next) && !memory(next) && !bulk_memory(next)) number(next);
}

bool Activation::control(const Instruction& next) {
  switch (next.opcode) {
    case 0x00:
      trap("unreachable executed");
      return true;
    case 0x01:
      return true;
    case 0x02:
    case 0x03:
      open(next);
      return true;
    case 0x04:
      open_if(next);
      return true;
    case 0x05: {  // else
      Label& label = labels_.back();
      if (current_) branch(0, std::move(*current_));
      current_ = std::exchange(label.other, std::nullopt);
      return true;
    }
    case 0x0b:
      close();
      return true;
    case 0x0c:
      branch(next.immediate, std::move(*current_));
      current_.reset();
      return true;
    case 0x0d:
      if (auto taken = fork(pop(), true)) branch(next.immediate, std::move(*taken));
      return true;
    case 0x0e:
      branch_table(next);
      return true;
    case 0x10:
    case 0x12:
      call(static_cast<std::uint32_t>(next.immediate));
      break;
    case 0x11:
    case 0x13:
      call_indirect(next);
      break;
    case 0x0f:
      break;
    default:
      return false;
  }
  if (current_ && next.opcode != 0x10 && next.opcode != 0x11) {  // a return or a tail call
    branch(labels_.size() - 1, std::move(*current_));
    current_.reset();
  }
  return true;
}

void Activation::open(const Instruction& next) {
  labels_.push_back({.is_loop = next.opcode == 0x03,
                     .height = current_->stack.size() - next.params,
                     .params = next.params,
                     .results = next.results,
                     .begin = pc_,
                     .end = next.end,
                     .else_index = next.else_index,
                     .entry = current_->active,
                     .loop = next.opcode == 0x03 ? labels_.size() : labels_.back().loop,
                     .first = current_->active});
}

void Activation::open_if(const Instruction& next) {
  const Word condition = pop();
  open(next);
  Label& label = labels_.back();
  const bool has_else = next.else_index != next.end;
  std::optional<State> other = fork(condition, false);
  if (!other) return;
  if (!has_else) {
    branch(0, std::move(*other));
  } else if (other->active != Bit(false)) {
    label.other = std::move(other);
  }
}

void Activation::close() {
  Label& label = labels_.back();
  if (label.is_loop) return close_loop(label);
  if (current_) branch(0, std::move(*current_));
  current_ = std::move(label.waiting);
  if (current_ && !label.left) current_->active = label.entry;
  labels_.pop_back();
}

void Activation::close_loop(Label& label) {
  const bool fell_through = current_.has_value();
  if (current_) {
    if (label.done) {
      machine_.merge(*label.done, *current_);
    } else {
      label.done = std::move(current_);
    }
  }
  current_ = std::exchange(label.waiting, std::nullopt);
  if (current_) {
    const bool some_ended = fell_through || label.left;
    if (!some_ended) current_->active = label.entry;
    label.ever_left = label.ever_left || label.left;
    label.left = false;
    label.entry = current_->active;
    pc_ = label.begin;  // set first, so that the trap below is reported at the loop itself
    if (machine_.loops_.repeat(index_, function_.code[pc_ - 1].offset, label.rounds, some_ended,
                               looks_bounded(label)))
      return;
    trap(fmt::format("a loop that goes on after {} rounds, the circuit's --max-rounds,",
                     machine_.loops_.max_rounds()));
    pc_ = label.end + 1;
  }
  machine_.loops_.leave(label.rounds);
  current_ = std::move(label.done);
  if (current_ && !label.ever_left && !label.left) current_->active = label.first;
  labels_.pop_back();
}

/// A counter that is compared with a constant is visible only as a constant condition. Otherwise,
/// the loop must test small ranges that are still changing, which rules out a binary search.
bool Activation::looks_bounded(Label& loop) {
  if (!machine_.loops_.is_deciding(loop.rounds)) return false;
  std::vector<Range> ranges;
  ranges.reserve(current_->locals.size());
  for (const Word local : current_->locals) ranges.push_back(path_.range(local, current_->known));
  const bool is_bounded = loop.tests_constant || (loop.tests_small && ranges != loop.ranges);
  loop.ranges = std::move(ranges);
  loop.tests_constant = loop.tests_small = false;
  return is_bounded;
}

void Activation::branch(std::uint64_t depth, State state) {
  if (state.active == Bit(false)) return;
  const std::size_t target = labels_.size() - 1 - depth;
  machine_.network_.count_steps(depth / kWordsPerStep);
  for (std::size_t i = target + 1; i < labels_.size(); ++i) labels_[i].left = true;
  Label& label = labels_[target];
  const auto kept = static_cast<std::ptrdiff_t>(label.is_loop ? label.params : label.results);
  state.stack.erase(state.stack.begin() + static_cast<std::ptrdiff_t>(label.height),
                    state.stack.end() - kept);
  if (label.waiting) {
    machine_.merge(*label.waiting, state);
  } else {
    label.waiting = std::move(state);
  }
}

std::optional<State> Activation::fork(Word condition, bool leaves_if) {
  Label& loop = labels_[labels_.back().loop];
  if (loop.is_loop && machine_.loops_.is_deciding(loop.rounds)) {
    loop.tests_constant = loop.tests_constant || condition.known();
    loop.tests_small = loop.tests_small || path_.tests_small_numbers(condition, current_->known);
  }
  if (condition.known()) {
    return (condition.value != 0) == leaves_if ? std::exchange(current_, std::nullopt)
                                               : std::nullopt;
  }
  PathWords::Fork ways = path_.fork(condition, current_->known);
  const Bit leaves = leaves_if ? ways.bit : !ways.bit;
  if (leaves == Bit(false)) return std::nullopt;
  State taken = leave(leaves);
  taken.known = std::move(leaves_if ? ways.yes : ways.no);
  if (current_) current_->known = std::move(leaves_if ? ways.no : ways.yes);
  return taken;
}

void Activation::branch_if(std::uint64_t depth, Bit condition) {
  if (condition != Bit(false)) branch(depth, leave(condition));
}

State Activation::leave(Bit condition) {
  if (condition == Bit(true)) return *std::exchange(current_, std::nullopt);
  State taken = where(*current_, condition);
  current_ = where(std::move(*current_), !condition);
  if (current_->active == Bit(false)) current_.reset();
  return taken;
}

State Activation::where(State from, Bit condition) {
  machine_.network_.count_steps((from.locals.size() + from.globals.size() + from.stack.size() +
                                 from.memory.size() / Memory::kPageBytes) /
                                kWordsPerStep);
  from.active = machine_.network_.both(from.active, condition);
  if (const auto fact = machine_.words_.implied(condition)) {
    if (from.facts.size() >= kMaxFacts) from.facts.erase(from.facts.begin());
    from.facts.push_back(*fact);
  }
  return from;
}

void Activation::branch_table(const Instruction& next) {
  const Word index = pop_settled();
  const std::uint32_t* labels = &function_.labels[next.immediate];
  const auto last = static_cast<std::uint64_t>(
      std::min(machine_.words_.upper_bound(index),
               Integer{next.label_count - 1}));  // the index of the default label
  if (!index.known()) {
    machine_.network_.count_steps(kStepsToCompare * last);
    const Linear number = machine_.words_.number(index);
    std::map<std::uint32_t, Bit> targets;
    for (std::uint64_t i = 0; i < last; ++i) {
      if (labels[i] == labels[last]) continue;
      Bit& condition = targets.emplace(labels[i], Bit(false)).first->second;
      condition =
          machine_.network_.either(condition, machine_.network_.is_zero(number - Integer{i}));
    }
    for (const auto& [depth, condition] : targets) {
      if (current_) branch_if(depth, condition);
    }
  }
  if (current_) branch(labels[last], std::move(*current_));
  current_.reset();
}

void Activation::call(std::uint32_t function) {
  const std::string_view import = machine_.module_.import_name(function);
  if (import == "env.abort") return trap("the program called abort");
  // No run gets past a call followed by `unreachable`, such as a failed assert or a panic, so the
  // callee need not be compiled.
  if (path_.infers() && function_.code[pc_ - 1].opcode == 0x10 &&
      function_.code[pc_].opcode == 0x00) {
    return trap(
        fmt::format("a call of {}, which does not return,", machine_.module_.name(function)));
  }
  if (!import.empty()) {
    wasm::refuse(fmt::format("a call of {} cannot be proved. {}", import, advice::kPrinting));
  }
  const auto count =
      static_cast<std::ptrdiff_t>(machine_.module_.function_type(function).params.size());
  State inner{.active = current_->active,
              .facts = current_->facts,
              .known = current_->known,
              .globals = std::move(current_->globals),
              .memory = std::move(current_->memory),
              .stack = {current_->stack.end() - count, current_->stack.end()}};
  current_->stack.erase(current_->stack.end() - count, current_->stack.end());
  machine_.calls_.push_back(
      {.caller = index_, .offset = function_.code[pc_ - 1].offset, .callee = function});
  auto end = machine_.run(function, std::move(inner));
  machine_.calls_.pop_back();
  if (!end) return current_.reset();
  current_->active = end->active;
  current_->known = std::move(end->known);
  current_->globals = std::move(end->globals);
  current_->memory = std::move(end->memory);
  current_->stack.insert(current_->stack.end(), end->stack.begin(), end->stack.end());
}

void Activation::call_indirect(const Instruction& next) {
  const Word index = pop_settled();
  const std::vector<std::uint32_t>& table = machine_.module_.table(next.end);
  const wasm::FunctionType& type = machine_.module_.type(next.immediate);
  const auto trap_reason = [&](std::uint32_t function) -> std::string_view {
    if (function == wasm::kNullFunction) return "indirect call to null";
    return machine_.module_.function_type(function) == type
               ? ""
               : "indirect call of a function of another type";
  };
  if (!index.known()) return call_one_of(index, table, trap_reason);
  if (index.value >= table.size()) return trap("table access out of bounds");
  const std::string_view wrong = trap_reason(table[index.value]);
  if (!wrong.empty()) return trap(wrong);
  call(table[index.value]);
}

/// Runs every function that the index can select, each on a copy of the state.
void Activation::call_one_of(
    Word index, const std::vector<std::uint32_t>& table,
    const std::function<std::string_view(std::uint32_t function)>& trap_reason) {
  Network& network = machine_.network_;
  const Linear number = machine_.words_.bounded(index, current_->facts);
  const Integer places = std::min(number.high() + 1, Integer{table.size()});
  std::map<std::uint32_t, Bit> functions;
  std::map<std::string_view, Bit> trap_conditions;
  const Bit outside = network.is_negative(Linear(Integer{table.size()} - 1) - number);
  trap_conditions.emplace("table access out of bounds", outside);
  for (std::uint32_t i = 0; i < places; ++i) {
    network.count_steps(kStepsToCompare);
    const Bit is_here = network.is_zero(number - Integer{i});
    const std::string_view wrong = trap_reason(table[i]);
    Bit& any = wrong.empty() ? functions.emplace(table[i], Bit(false)).first->second
                             : trap_conditions.emplace(wrong, Bit(false)).first->second;
    any = network.either(any, is_here);
  }
  std::vector<Trap> traps;
  for (const auto& [reason, when] : trap_conditions) traps.push_back({when, reason});
  check(traps);
  if (!current_) return;

  const State before = std::move(*current_);
  std::optional<State> after;
  for (const auto& [function, condition] : functions) {
    current_ = where(before, condition);
    if (current_->active == Bit(false)) continue;
    call(function);
    if (!current_) continue;
    if (after) {
      machine_.merge(*after, *current_);
    } else {
      after = std::move(current_);
    }
  }
  current_ = std::move(after);
  if (current_) current_->active = before.active;  // every path that did not return has trapped
}

void Activation::check(const std::vector<Trap>& traps) {
  for (const auto& [when, reason] : traps) {
    if (!current_) return;
    if (when == Bit(false)) continue;
    machine_.network_.count_steps(kStepsToCompare);
    const std::string words = fmt::format(
        "{} in {}", reason, machine_.module_.location(index_, function_.code[pc_ - 1].offset));
    if (current_->active == Bit(true) && when == Bit(true)) {
      throw LocatedRefusal{
          {Error{.code = Code::invalid,
                 .message = "the program traps whatever its arguments are: " + words}}};
    }
    machine_.network_.forbid(current_->active, when, words);
    if (when == Bit(true)) current_.reset();
  }
}

Word Activation::pop() {
  const Word top = current_->stack.back();
  current_->stack.pop_back();
  return top;
}

}  // namespace vcp::wasm2r1cs
