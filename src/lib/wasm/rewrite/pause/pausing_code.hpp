// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "rewrite/canonical_nans.hpp"
#include "routes.hpp"
#include "sites.hpp"
#include "slot_code.hpp"

namespace vcp::wasm {

/// Adds pausing and resuming to one function, or to its second copy.
///
/// The entry and loops compare the gas count with the limit for pausing, and each call is
/// followed by a test for kUnwindingGas. Their cold paths put the live values into the slots and
/// return. To resume, the host calls the function with a count so high that every check fails.
/// Each cold path then branches on towards the target, so the hot paths need no test for that.
///
/// The function itself resumes only at loops, because a way in after every call would slow it down.
/// Its second copy resumes only at calls, and saves its frame again at the next loop.
class PausingCode {
 public:
  using BlockOpener = std::function<void(const std::vector<ValueType>& results)>;

  /// Analyses the function, and adds the locals that it needs to `code`.
  PausingCode(PauseLayout& layout, std::uint32_t index, const DecodedFunction& function,
              CodeWriter& code, EngineCode& engine, CanonicalNans& nans, BlockOpener open_block);

  /// Each of these writes the code that belongs at the place that it names, after Metering's. The
  /// body is the block that wraps the function's instructions.
  void before_body();
  void at_entry();
  void before(std::size_t index);
  void after(std::size_t index);
  void after_body();

  /// Writes an instruction and returns true, unless it can be written as usual.
  [[nodiscard]] bool replace(std::size_t index);

 private:
  using Types = std::vector<ValueType>;

  /// An open block of the program. The types are set only if it holds a site.
  struct Block {
    std::size_t opener = 0;
    std::uint32_t depth = 0;  ///< the number of blocks around it in the written code
    Types below = {};         ///< the operands beneath its parameters, which wait in locals
    FunctionType type = {};
  };

  void add_operand_locals(std::size_t height, std::span<const ValueType> types);
  void spill(const Types& stack, std::size_t from);
  void reload(const Types& stack, std::size_t from);

  void write_head(std::uint32_t number);
  void write_routes(const Routes& routes);
  void arrive(std::uint32_t number);
  void finish_call(std::uint32_t number);
  void save_frame(const Site& site);
  void load_frame(const Site& site);

  bool replace_opener(std::size_t index);
  void write_try_table(std::size_t index);
  void begin_else();
  bool replace_in_second_copy(std::size_t index);

  void open(unsigned opcode);
  void open_cold_path();
  void close();
  [[nodiscard]] std::uint32_t label_at(std::uint32_t depth) const { return depth_ - 1 - depth; }
  [[nodiscard]] std::uint32_t new_label(std::uint64_t label) const;
  [[nodiscard]] bool has_site_at(std::size_t index) const;

  PauseLayout& layout_;
  const DecodedFunction& function_;
  CodeWriter& code_;
  EngineCode& engine_;
  CanonicalNans& nans_;
  BlockOpener open_block_;
  SlotCode slots_;
  SiteKind targets_;
  FunctionSites found_;
  FunctionRoutes routes_;
  /// A block cannot reach the operands beneath it, so they move to locals, by height and type.
  std::map<std::pair<std::size_t, ValueType>, std::uint32_t> operand_locals_;

  std::uint32_t next_site_ = 1;
  std::vector<Block> blocks_;
  std::uint32_t depth_ = 0;                      ///< the number of open blocks in the written code
  std::map<std::size_t, std::uint32_t> depths_;  ///< for each of Routes::blocks
};

}  // namespace vcp::wasm
