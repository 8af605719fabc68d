// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "loops.hpp"
#include "memory.hpp"
#include "module.hpp"
#include "network.hpp"
#include "path_words.hpp"
#include "words.hpp"

namespace vcp::circuit {

/// What a run goes on from.
struct State {
  Bit active{true};           ///< whether the run takes this path
  Facts facts = {};           ///< that hold if it does
  Knowledge known = {};       ///< likewise, from revision 2 on
  std::vector<Word> globals;  ///< and for each passive data segment, whether it was dropped
  Memory memory;
  std::vector<Word> locals = {};
  std::vector<Word> stack = {};
};

/// Runs WebAssembly on words that may be unknown. Where a branch depends on one, each side is run
/// on a copy of the state, and what differs then is chosen between. That a run does not trap
/// becomes a condition on the inputs.
class Machine {
 public:
  /// Of memory.
  static constexpr std::uint64_t kMostPages = 4'096;

  Machine(Module& module, Network& network, Loops& loops, std::uint32_t revision);

  /// Puts the module where a host finds it: data in memory, start function run.
  void start();

  /// Calls a function and returns its results.
  std::vector<Word> call(std::uint32_t function, std::vector<Word> arguments);

  [[nodiscard]] Words& words() { return words_; }
  [[nodiscard]] PathWords& path_words() { return path_words_; }
  /// For what a host does between calls.
  [[nodiscard]] const Knowledge& known() const { return state_.known; }
  [[nodiscard]] Memory& memory() { return state_.memory; }
  [[nodiscard]] MemoryAccess& access() { return access_; }

 private:
  friend class Activation;

  /// Nothing if the run cannot come back from there.
  std::optional<State> run(std::uint32_t function, State state);
  /// Gives `state` what `other` has, if the run takes that path.
  void merge(State& state, const State& other);
  /// Names the cause of a refusal if the calls that led to it show one: an allocator or recursion.
  void explain(wasm::Refusal& refusal) const;

  struct Call {
    std::uint32_t caller;
    std::uint32_t offset;
    std::uint32_t callee;
  };

  Module& module_;
  Network& network_;
  Loops& loops_;
  Words words_;
  PathWords path_words_;
  MemoryAccess access_;
  State state_;
  std::uint32_t depth_ = 0;
  std::vector<Call> calls_;  ///< that have not returned, the outermost first
};

}  // namespace vcp::circuit
