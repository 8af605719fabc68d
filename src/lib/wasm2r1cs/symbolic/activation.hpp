// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "machine.hpp"

namespace vcp::wasm2r1cs {

/// The execution of one function call, which replaces the arguments on the stack with the results.
class Activation {
 public:
  Activation(Machine& machine, std::uint32_t index, State state);

  /// Runs the function and returns the final state, or nothing if no path returns.
  std::optional<State> run();

 private:
  /// An open block. Paths that reach its end, or branch back to the start of a loop, are merged
  /// into `waiting`.
  struct Label {
    bool is_loop = false;
    std::size_t height = 0;  ///< the stack height below the block's parameters
    unsigned params = 0;
    unsigned results = 0;
    std::size_t begin = 0;
    std::size_t end = 0;
    std::size_t else_index = 0;
    Bit entry{true};    ///< whether the run enters the block, or this iteration of a loop
    bool left = false;  ///< whether a path has branched to an outer block since the entry
    std::size_t loop =
        0;  ///< the index of the innermost loop's label, possibly this one; 0 if none
    std::optional<State> waiting = {};
    std::optional<State> other = {};  ///< the state in which the else branch of an if starts
    // For loops only:
    Bit first{true};                 ///< `entry` of the first iteration
    bool ever_left = false;          ///< whether `left` was set in any iteration
    std::optional<State> done = {};  ///< the merged paths that have reached the end
    Loops::Rounds rounds = {};
    // Only for a loop that is about to be cut:
    bool tests_constant = false;     ///< whether this iteration has branched on a constant
    bool tests_small = false;        ///< whether it has branched on numbers with small ranges
    std::vector<Range> ranges = {};  ///< the ranges of the locals after the previous iteration
  };

  void step(const Instruction& next);
  bool control(const Instruction& next);
  bool variable(const Instruction& next);
  bool memory(const Instruction& next);
  bool bulk_memory(const Instruction& next);
  void number(const Instruction& next);

  void open(const Instruction& next);
  void open_if(const Instruction& next);
  void close();
  void close_loop(Label& label);
  /// Guesses, at the end of an iteration, whether the program itself bounds a loop.
  bool looks_bounded(Label& loop);
  void branch(std::uint64_t depth, State state);
  /// Splits the current path. Returns the path on which `condition` equals `leaves_if`, if there is
  /// one, and continues on the other.
  std::optional<State> fork(Word condition, bool leaves_if);
  void branch_if(std::uint64_t depth, Bit condition);
  void branch_table(const Instruction& next);
  /// Returns `from`, restricted to the runs in which `condition` holds.
  State where(State from, Bit condition);
  /// Returns the part of the current path on which `condition` holds, and continues on the rest.
  State leave(Bit condition);
  void call(std::uint32_t function);
  void call_indirect(const Instruction& next);
  void call_one_of(Word index, const std::vector<std::uint32_t>& table,
                   const std::function<std::string_view(std::uint32_t function)>& trap_reason);
  void initialize(Word to, Word from, Word size, const DataSegment& segment);
  void copy(const Memory& source, const Linear& bytes, Word to, Word from, Word size);
  void write(Word to, Word size, const std::function<Word(std::uint64_t)>& value);
  void fill(Word to, Word size, Word value);
  /// Returns a bound on `to + size` in runs where a bulk instruction does not trap.
  Integer end_of(Word to, Word size);
  void grow();

  /// Constrains the traps not to occur on the current path. Ends the path if a trap is certain.
  void check(const std::vector<Trap>& traps);
  void trap(std::string_view reason) { check({{Bit(true), reason}}); }

  /// Pops an address and adds `offset` to it.
  Address pop_address(std::uint64_t offset, std::vector<Trap>& traps);
  /// Returns a word that equals `word` on the current path and has as few bits as possible.
  Word narrow(Word word) { return path_.narrow(word, path_.range(word, current_->known)); }
  /// Pops a word, as a constant if it has only one value on the current path.
  Word pop_settled() { return path_.settle(pop(), current_->known); }
  Word pop();
  void push(Word word) { current_->stack.push_back(word); }

  Machine& machine_;
  PathWords& path_;
  std::uint32_t index_;
  const wasm::DecodedFunction& function_;
  std::vector<Label> labels_;
  std::size_t pc_ = 0;
  std::optional<State> current_;  ///< the current path; empty in unreachable code
};

}  // namespace vcp::wasm2r1cs
