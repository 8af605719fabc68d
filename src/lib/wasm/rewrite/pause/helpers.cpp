// SPDX-License-Identifier: Apache-2.0
#include "helpers.hpp"

#include <map>
#include <ranges>
#include <string_view>
#include <utility>

#include "slot_code.hpp"

namespace vcp::wasm {
namespace {

/// Writes the body of one helper. Its first parameter is local 0.
class HelperWriter {
 public:
  HelperWriter(PauseLayout& layout, HelperType type)
      : layout_(layout),
        plan_(layout.plan),
        type_(helper_types(plan_.module)[std::to_underlying(type)]),
        helper_{.type = layout.type_of(type), .body = {}},
        code_(helper_.body, DecodedFunction{.type = &type_}),
        slots_(code_, layout) {}

  HelperFunction take_frame() {
    code_.begin();
    code_.get(0);
    slots_.push_number(plan_.hook_link());
    slots_.call_link(op::call_indirect, layout_.type_of(HelperType::hook));
    return finish();
  }

  HelperFunction call_helper() {
    code_.begin();
    code_.get(1);
    code_.get(0);
    slots_.call_link(op::call_indirect, layout_.type_of(HelperType::for_host));
    return finish();
  }

  HelperFunction park() {
    code_.begin();
    code_.get(0);
    open_if(op::ref_is_null);
    slots_.push_number(0);
    return_and_end();
    slots_.get_slot(kNextParkedSlot);  // the result
    slots_.push_zero(ValueType::exnref);
    slots_.get_slot(kNextParkedSlot);
    code_.prefixed(op::table_size, parked_table());
    code_.byte(op::i32_ge_u);
    code_.prefixed(op::table_grow, parked_table());  // by 1 if the table is full
    code_.byte(op::drop);
    slots_.get_slot(kNextParkedSlot);
    code_.get(0);
    code_.with_index(op::table_set, parked_table());
    slots_.get_slot(kNextParkedSlot);
    slots_.push_number(1);
    code_.byte(op::i32_add);
    slots_.set_slot(kNextParkedSlot);
    return finish();
  }

  // Until a frame has arrived at its target, the slots hold the values of another site.
  HelperFunction unpark() {
    code_.begin();
    slots_.get_slot(kTargetSlot);
    slots_.push_number(kNoTarget);
    open_if(op::i32_ne);
    slots_.push_zero(ValueType::exnref);
    return_and_end();
    code_.get(0);
    code_.with_index(op::table_get, parked_table());
    code_.get(0);
    slots_.push_zero(ValueType::exnref);
    code_.with_index(op::table_set, parked_table());
    return finish();
  }

  HelperFunction save_globals() {
    std::map<ValueType, std::uint32_t> temporaries;
    for (const ValueType type : plan_.saved_global_types()) {
      if (!temporaries.contains(type)) temporaries[type] = code_.add_local(type);
    }
    code_.begin();
    for_each_saved_global([&](std::uint32_t global, ValueType type) {
      code_.with_index(op::global_get, global);
      code_.set(temporaries.at(type));
      slots_.store(temporaries.at(type));
    });
    slots_.push_number(0);
    return finish();
  }

  HelperFunction load_globals() {
    code_.begin();
    for_each_saved_global([this](std::uint32_t global, ValueType type) {
      slots_.load(type);
      code_.with_index(op::global_set, global);
    });
    for (const auto& [encoding, number] : plan_.segment_drops) {
      code_.with_index(op::global_get, layout_.drop_flag(number));
      slots_.push_number(0);
      open_if(op::i32_ne);
      code_.copy(encoding);
      code_.byte(op::end);
    }
    slots_.push_number(0);
    return finish();
  }

  HelperFunction grow_memory() {
    code_.begin();
    if (!plan_.module.memory) {
      slots_.push_number(0);
      return finish();
    }
    code_.get(0);
    code_.with_index(op::memory_size, 0);
    open_if(op::i32_gt_u);
    code_.get(0);
    code_.with_index(op::memory_size, 0);
    code_.byte(op::i32_sub);
    code_.with_index(op::memory_grow, 0);
    code_.byte(op::drop);
    code_.byte(op::end);
    code_.with_index(op::memory_size, 0);
    return finish();
  }

  /// Returns a helper that executes one instruction on its parameters.
  HelperFunction execute(std::string_view encoding) {
    code_.begin();
    for (std::uint32_t local = 0; local < type_.params.size(); ++local) code_.get(local);
    code_.copy(encoding);
    return finish();
  }

  HelperFunction enter(std::uint32_t type) {
    const FunctionType& entered = plan_.module.types[type];
    std::vector<std::uint32_t> results;
    results.reserve(entered.results.size());
    for (const ValueType result : entered.results) results.push_back(code_.add_local(result));
    code_.begin();
    const auto call = [&] {
      slots_.rewind();
      for (const ValueType param : entered.params) slots_.load(param);
      code_.get(0);
      slots_.call_link(op::call_indirect, type);
      for (const std::uint32_t local : std::views::reverse(results)) code_.set(local);
      slots_.rewind();
      for (const std::uint32_t local : results) slots_.store(local);
      slots_.push_number(0);
    };
    if (plan_.module.throws) {
      slots_.get_slot(kCatchesSlot);
      slots_.push_number(0);
      open_if(op::i32_ne);
      open_handler();
      call();
      close_handler();
      return_and_end();
    }
    call();
    return finish();
  }

 private:
  void open_handler() {
    constexpr std::string_view kOneCatchAllRef{"\1\3\0", 3};
    slots_.push_number(kThrownPlace);
    code_.byte(op::block);
    code_.byte(encoding_of(ValueType::exnref));
    code_.byte(op::try_table);
    code_.byte(kEmptyBlock);
    code_.copy(kOneCatchAllRef);
  }

  void close_handler() {
    return_and_end();
    code_.byte(op::unreachable);
    code_.byte(op::end);
    code_.with_index(op::table_set, parked_table());
    slots_.push_number(1);
  }

  void for_each_saved_global(const auto& visit) const {
    for (std::uint32_t i = 0; i < plan_.module.globals.size(); ++i) {
      if (plan_.module.is_mutable[i]) visit(i, plan_.module.globals[i].type);
    }
    for (std::uint32_t i = 0; i < plan_.segment_drops.size(); ++i) {
      visit(layout_.drop_flag(i), ValueType::i32);
    }
  }

  void open_if(unsigned condition) {
    code_.byte(condition);
    code_.byte(op::if_then);
    code_.byte(kEmptyBlock);
  }

  void return_and_end() {
    code_.byte(op::return_now);
    code_.byte(op::end);
  }

  [[nodiscard]] std::uint32_t parked_table() const { return plan_.links_table() + 1; }

  HelperFunction finish() {
    code_.byte(op::end);
    return std::move(helper_);
  }

  PauseLayout& layout_;
  const PausePlan& plan_;
  FunctionType type_;
  HelperFunction helper_;
  CodeWriter code_;
  SlotCode slots_;
};

}  // namespace

std::vector<FunctionType> helper_types(const DecodedModule& module) {
  using enum ValueType;
  std::vector<FunctionType> types{
      {{}, {}}, {{i32, i32, i32}, {}}, {{i32}, {}}, {{i32}, {i32}}, {{i32, i32}, {i32}}};
  if (module.throws) types.insert(types.end(), {{{exnref}, {i32}}, {{i32}, {exnref}}});
  return types;
}

std::vector<HelperFunction> write_helpers(PauseLayout& layout) {
  using enum HelperType;
  const PausePlan& plan = layout.plan;
  const std::size_t first = plan.module.functions.size();
  const auto writer = [&layout](HelperType type) { return HelperWriter(layout, type); };
  // A program that does not throw must not need a browser with exceptions, so it gets empty ones.
  std::vector<HelperFunction> helpers(plan.hook_link() - first, writer(drop).execute({}));
  const auto helper = [&](Helper name) -> auto& { return helpers[plan.link_of(name) - first]; };
  helper(Helper::take_frame) = writer(hook).take_frame();
  helper(Helper::call_helper) = writer(call_helper).call_helper();
  helper(Helper::save_globals) = writer(for_host).save_globals();
  helper(Helper::load_globals) = writer(for_host).load_globals();
  helper(Helper::grow_memory) = writer(for_host).grow_memory();
  if (plan.module.throws) {
    helper(Helper::park) = writer(park).park();
    helper(Helper::unpark) = writer(unpark).unpark();
  }
  for (const auto& [encoding, number] : plan.segment_inits) {
    helpers[plan.segment_link(encoding) - first] = writer(init).execute(encoding);
  }
  for (const auto& [encoding, number] : plan.segment_drops) {
    helpers[plan.segment_link(encoding) - first] = writer(drop).execute(encoding);
  }
  for (const auto& [type, number] : plan.entered_types) {
    helpers[helpers.size() - plan.entered_types.size() + number] = writer(for_host).enter(type);
  }
  return helpers;
}

}  // namespace vcp::wasm
