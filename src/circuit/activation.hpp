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

namespace vcp::circuit {

/// One call of a function, from its arguments on the stack to its results there.
class Activation {
 public:
  Activation(Machine& machine, std::uint32_t index, State state);

  /// Nothing if no path comes back.
  std::optional<State> run();

 private:
  /// A block that is not closed yet. Paths that have come to its end, or back to the beginning of a
  /// loop, wait there as one.
  struct Label {
    bool is_loop = false;
    std::size_t height = 0;  ///< of the stack below its parameters
    unsigned params = 0;
    unsigned results = 0;
    std::size_t begin = 0;
    std::size_t end = 0;
    std::size_t otherwise = 0;
    Bit entry{true};       ///< whether the run has come into it, or into this round of a loop
    bool left = false;     ///< whether a path has gone past its end since
    std::size_t loop = 0;  ///< the label of the innermost loop around it or itself; 0 for none
    std::optional<State> waiting = {};
    std::optional<State> other = {};  ///< of an if, for its else
    // Of a loop:
    Bit first{true};                 ///< `entry` of the first round
    bool ever_left = false;          ///< `left` in any round
    std::optional<State> done = {};  ///< what has come to the end
    Loops::Rounds rounds = {};
    // Of a loop that is about to be cut:
    bool tests_constant = false;     ///< whether this round has branched on a constant
    bool tests_small = false;        ///< or on numbers with few values
    std::vector<Range> ranges = {};  ///< of the locals after the previous round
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
  /// Guesses at the end of a round whether the program itself bounds a loop.
  bool looks_bounded(Label& loop);
  void branch(std::uint64_t depth, State state);
  /// Returns the path on which a condition is as `leaves_if` says, if there is one, and goes
  /// on along the other.
  std::optional<State> fork(Word condition, bool leaves_if);
  void branch_if(std::uint64_t depth, Bit condition);
  void branch_table(const Instruction& next);
  /// The path of `from` where a condition holds, too.
  State where(State from, Bit condition);
  /// The same of the current path, which goes on where the condition does not hold.
  State leave(Bit condition);
  void call(std::uint32_t function);
  void call_indirect(const Instruction& next);
  void call_one_of(Word index, const std::vector<std::uint32_t>& table,
                   const std::function<std::string_view(std::uint32_t function)>& flaw);
  void initialize(Word to, Word from, Word size, const DataSegment& segment);
  void copy(const Memory& source, const Linear& bytes, Word to, Word from, Word size);
  void write(Word to, Word size, const std::function<Word(std::uint64_t)>& value);
  void fill(Word to, Word size, Word value);
  /// Returns a bound on `to + size` in runs where a bulk instruction does not trap.
  Integer end_of(Word to, Word size);
  void grow();

  /// Forbids what traps. The path ends if it does so in any case.
  void check(const std::vector<Trap>& traps);
  void trap(std::string_view reason) { check({{Bit(true), reason}}); }

  /// Of an address on the stack, with an offset.
  Address pop_address(std::uint64_t offset, std::vector<Trap>& traps);
  /// Returns a word that equals this one on the current path, in as few bits as it takes.
  Word narrow(Word word) { return path_.narrow(word, path_.range(word, now_->known)); }
  /// Pops a word, as a constant if it has only one value on the current path.
  Word pop_settled() { return path_.settle(pop(), now_->known); }
  Word pop();
  void push(Word word) { now_->stack.push_back(word); }

  Machine& machine_;
  PathWords& path_;
  std::uint32_t index_;
  const Function& function_;
  std::vector<Label> labels_;
  std::size_t at_ = 0;
  std::optional<State> now_;  ///< nothing where no path goes on
};

}  // namespace vcp::circuit
