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
#include "path_words.hpp"
#include "r1cs/network.hpp"
#include "words.hpp"

namespace vcp::wasm2r1cs {

/// The machine's state on one path through the program.
struct State {
  Bit active{true};           ///< whether the run takes this path
  Facts facts = {};           ///< upper bounds that hold on this path
  Knowledge known = {};       ///< ranges that hold on this path; unused in revision 1
  std::vector<Word> globals;  ///< the globals, then a "dropped" flag for each passive data segment
  Memory memory;
  std::vector<Word> locals = {};
  std::vector<Word> stack = {};
};

/// Executes WebAssembly symbolically, on words that may be unknown. If a branch depends on an
/// unknown word, each side runs on a copy of the state, and the copies are merged afterwards. Each
/// possible trap becomes a constraint on the inputs.
class Machine {
 public:
  /// The maximum size of the linear memory, in pages.
  static constexpr std::uint64_t kMaxPages = 4'096;

  Machine(Module& module, Network& network, Loops& loops, std::uint32_t revision);

  /// Instantiates the module: initialises globals and memory, and runs the start function.
  void start();

  /// Calls a function and returns its results.
  std::vector<Word> call(std::uint32_t function, std::vector<Word> arguments);

  [[nodiscard]] Words& words() { return words_; }
  [[nodiscard]] PathWords& path_words() { return path_words_; }
  /// The state between calls, for callers that act as the host.
  [[nodiscard]] const Knowledge& known() const { return state_.known; }
  [[nodiscard]] Memory& memory() { return state_.memory; }
  [[nodiscard]] MemoryAccess& access() { return access_; }

 private:
  friend class Activation;

  /// Runs a function and returns the final state, or nothing if no path returns.
  std::optional<State> run(std::uint32_t function, State state);
  /// Merges `other` into `state`. Each value comes from `other` in runs that take its path.
  void merge(State& state, const State& other);
  /// Adds the cause to a refusal's message if the call stack shows one: an allocator or recursion.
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
  std::vector<Call> calls_;  ///< the call stack, outermost call first
};

}  // namespace vcp::wasm2r1cs
