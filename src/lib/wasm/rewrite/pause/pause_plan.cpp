// SPDX-License-Identifier: Apache-2.0
#include "pause_plan.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <utility>

#include "rewrite/opcodes.hpp"

namespace vcp::wasm {
namespace {

/// The most instructions that a function without pause sites may execute, with all that it calls.
constexpr std::uint64_t kBriefInstructions = 100'000;

/// A function in the graph of direct calls.
struct CallNode {
  std::vector<std::uint32_t> callers = {};  ///< one for each call
  std::size_t open_calls = 0;               ///< its calls of functions not yet known to be brief
  std::uint64_t instructions = 0;           ///< its own, and those of its brief callees
  bool needs_sites = false;
};

template <class Key>
void give_number(std::map<Key, std::uint32_t>& numbers, Key key) {
  numbers.try_emplace(key, static_cast<std::uint32_t>(numbers.size()));
}

void survey_function(std::uint32_t index, PausePlan& plan, std::vector<CallNode>& graph) {
  const DecodedFunction function = decode_function(plan.module, index);
  CallNode& node = graph[index];
  node.instructions = function.code.size();
  for (std::size_t i = 0; i < function.code.size(); ++i) {
    const auto immediate = static_cast<std::uint32_t>(function.code[i].immediate);
    const auto note_change = [&plan](std::uint32_t table) {
      if (std::ranges::count(plan.changed_tables, table) == 0) plan.changed_tables.push_back(table);
    };
    switch (function.code[i].opcode) {
      case op::call:
      case op::return_call:
        graph[immediate].callers.push_back(index);
        ++node.open_calls;
        break;
      case op::data_drop:
      case op::elem_drop:
        give_number(plan.segment_drops, function.encoding_of(i));
        [[fallthrough]];  // Only the code for pausing records a drop.
      case op::loop:
      case op::call_indirect:
      case op::return_call_indirect:
        node.needs_sites = true;
        break;
      case op::table_init: {
        Reader in(function.encoding_of(i).substr(1));
        in.u32();  // the opcode
        in.u32();  // the segment
        note_change(in.u32());
        [[fallthrough]];
      }
      case op::memory_init:
        give_number(plan.segment_inits, function.encoding_of(i));
        break;
      case op::table_set:
      case op::table_copy:
      case op::table_grow:
      case op::table_fill:
        note_change(immediate);
        break;
      default:
        break;
    }
  }
}

/// Goes from the functions that call nothing to their callers, which never reaches a recursion.
std::vector<bool> find_pausing_functions(std::vector<CallNode> graph) {
  std::vector<bool> may_pause(graph.size(), true);
  std::vector<std::uint32_t> ready;
  for (std::uint32_t index = 0; index < graph.size(); ++index) {
    if (graph[index].open_calls == 0) ready.push_back(index);
  }
  while (!ready.empty()) {
    const std::uint32_t index = ready.back();
    ready.pop_back();
    const CallNode& node = graph[index];
    if (node.needs_sites || node.instructions > kBriefInstructions) continue;
    may_pause[index] = false;
    for (const std::uint32_t caller : node.callers) {
      graph[caller].instructions += node.instructions;
      if (--graph[caller].open_calls == 0) ready.push_back(caller);
    }
  }
  return may_pause;
}

}  // namespace

std::string pause_export(ExternKind kind, std::uint32_t index) {
  return fmt::format("{}{} {}", kPauseExportPrefix, to_string(kind), index);
}

std::string slot_export(std::uint32_t slot) {
  return fmt::format("{}slot {}", kPauseExportPrefix, slot);
}

PausePlan::PausePlan(const DecodedModule& decoded) : module(decoded) {
  const auto count = static_cast<std::uint32_t>(module.functions.size());
  std::vector<CallNode> graph(count);
  for (auto index = static_cast<std::uint32_t>(module.imported_functions); index < count; ++index) {
    survey_function(index, *this, graph);
  }
  may_pause = find_pausing_functions(std::move(graph));
  std::ranges::sort(changed_tables);
  const auto main = module.find_function("_start");
  if (!main) refuse("only a WASI command can have checkpoints, and the module exports no _start");
  for (std::uint32_t index = 0; index < count; ++index) {
    if (!may_pause[index] && index != main && index != module.start) continue;
    give_number(entered_types, module.functions[index]);
  }
  const std::size_t limit = ShapeLimits().functions;
  if (segment_inits.size() + segment_drops.size() > limit) {
    refuse(Code::too_large,
           fmt::format("the module is too large for checkpoints: it has more than {} different "
                       "instructions that name a segment",
                       limit));
  }
}

std::uint32_t PausePlan::links_table() const {
  return static_cast<std::uint32_t>(module.tables.size());
}

std::uint32_t PausePlan::link_of(Helper helper) const {
  return static_cast<std::uint32_t>(module.functions.size()) + std::to_underlying(helper);
}

std::uint32_t PausePlan::segment_link(std::string_view encoding) const {
  const auto init = segment_inits.find(encoding);
  if (init != segment_inits.end()) return link_of(Helper::count) + init->second;
  return link_of(Helper::count) + static_cast<std::uint32_t>(segment_inits.size()) +
         segment_drops.at(encoding);
}

std::uint32_t PausePlan::entry_link(std::uint32_t function) const {
  return hook_link() - static_cast<std::uint32_t>(entered_types.size()) +
         entered_types.at(module.functions[function]);
}

std::uint32_t PausePlan::hook_link() const {
  const std::size_t others = segment_inits.size() + segment_drops.size() + entered_types.size();
  return link_of(Helper::count) + static_cast<std::uint32_t>(others);
}

std::uint32_t PausePlan::second_copy_link(std::uint32_t function) const {
  return null_link() + 1 + function;
}

std::uint32_t PausePlan::reference_link(std::uint32_t word) const {
  return second_copy_link(static_cast<std::uint32_t>(module.functions.size())) + word;
}

std::vector<ValueType> PausePlan::saved_global_types() const {
  std::vector<ValueType> types;
  for (std::size_t i = 0; i < module.globals.size(); ++i) {
    if (module.is_mutable[i]) types.push_back(module.globals[i].type);
  }
  types.insert(types.end(), segment_drops.size(), ValueType::i32);
  return types;
}

}  // namespace vcp::wasm
