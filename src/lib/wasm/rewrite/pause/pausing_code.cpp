// SPDX-License-Identifier: Apache-2.0
#include "pausing_code.hpp"

#include <ranges>

#include "rewrite/placement/value_types.hpp"

namespace vcp::wasm {
namespace {

/// The depth of the block around the body, to whose end each site branches with its offset.
constexpr std::uint32_t kUnwindingDepth = 0;

std::vector<ValueType> stacked(std::vector<ValueType> below, const std::vector<ValueType>& above) {
  below.insert(below.end(), above.begin(), above.end());
  return below;
}

}  // namespace

PausingCode::PausingCode(PauseLayout& layout, std::uint32_t index, const DecodedFunction& function,
                         CodeWriter& code, EngineCode& engine, CanonicalNans& nans,
                         BlockOpener open_block)
    : layout_(layout),
      function_(function),
      code_(code),
      engine_(engine),
      nans_(nans),
      open_block_(std::move(open_block)),
      slots_(code, layout),
      targets_(layout.second_copy ? SiteKind::call : SiteKind::loop),
      found_(find_sites(layout.plan, index, function)),
      routes_(find_routes(function, found_.sites, targets_)) {
  std::size_t first_unseen = 0;
  for (const Site& site : std::span(found_.sites).subspan(1)) {
    const Types stack = stacked(site.operands, site.results);
    add_operand_locals(0, stack);
    slots_.rewind();  // The main module must also have the slots that only a second copy uses.
    for (const LiveLocal& local : site.locals) slots_.reserve(code.local_type(local.index));
    for (const ValueType type : stack) slots_.reserve(type);
    for (; first_unseen <= site.instruction; ++first_unseen) {
      const Instruction& opener = function.code[first_unseen];
      if (!op::opens_block(opener.opcode) || opener.end < site.instruction) continue;
      FunctionType type = block_type(layout.plan.module, function.encoding_of(first_unseen));
      if (opener.opcode == op::if_then) type.params.push_back(ValueType::i32);
      add_operand_locals(found_.heights[first_unseen], type.params);
      add_operand_locals(found_.heights[first_unseen], type.results);
    }
  }
}

// --- Operands

void PausingCode::add_operand_locals(std::size_t height, std::span<const ValueType> types) {
  for (const ValueType type : types) {
    const auto [entry, is_new] = operand_locals_.try_emplace({height++, type});
    if (is_new) entry->second = code_.add_local(type);
  }
}

/// Moves the operands from the height `from` upwards into their locals.
void PausingCode::spill(const Types& stack, std::size_t from) {
  for (std::size_t i = stack.size(); i-- > from;) code_.set(operand_locals_.at({i, stack[i]}));
}

void PausingCode::reload(const Types& stack, std::size_t from) {
  for (std::size_t i = from; i < stack.size(); ++i) code_.get(operand_locals_.at({i, stack[i]}));
}

// --- The places in a function

void PausingCode::before_body() { open_block_({ValueType::i32}); }

void PausingCode::at_entry() {
  blocks_.push_back({.depth = kUnwindingDepth + 1});
  depth_ = kUnwindingDepth + 2;
  write_head(0);
}

void PausingCode::before(std::size_t index) {
  const Instruction& opener = function_.code[index];
  if (!op::opens_block(opener.opcode)) return;
  const std::size_t base = blocks_.back().below.size();
  Block& block = blocks_.emplace_back(Block{.opener = index});
  if (next_site_ == found_.sites.size() || found_.sites[next_site_].instruction > opener.end)
    return;
  const std::size_t height = found_.heights[index];
  block.below = found_.sites[next_site_].operands;
  block.below.resize(height);
  block.type = block_type(layout_.plan.module, function_.encoding_of(index));

  const bool is_entered = has_site_at(index) && routes_.of_site[next_site_].is_entered;
  const bool is_hoisted_if = opener.opcode == op::if_then && routes_.is_hoisted[index];
  if (height == base && !is_entered && !is_hoisted_if) return;
  Types stack = stacked(block.below, block.type.params);
  if (opener.opcode == op::if_then) stack.push_back(ValueType::i32);
  spill(stack, base);
  if (is_entered) close();
  reload(stack, is_hoisted_if ? stack.size() - 1 : height);
}

void PausingCode::after(std::size_t index) {
  if (has_site_at(index)) {
    const std::uint32_t number = next_site_++;
    return found_.sites[number].kind == SiteKind::call ? finish_call(number) : write_head(number);
  }
  if (function_.code[index].opcode != op::end || blocks_.size() == 1) return;
  const Block block = std::move(blocks_.back());
  blocks_.pop_back();
  const std::size_t base = blocks_.back().below.size();
  if (block.below.size() <= base) return;
  const Types stack = stacked(block.below, block.type.results);
  spill(stack, block.below.size());
  reload(stack, base);
}

// One call for all sites keeps the code small, and no value is live across it.
void PausingCode::after_body() {
  code_.byte(op::return_now);
  code_.byte(op::end);
  slots_.call_helper(layout_.plan.link_of(Helper::take_frame), HelperType::hook);
  for (const ValueType type : function_.type->results) slots_.push_zero(type);
}

// --- Sites

/// Writes the beginning of the function, of a loop or of a `try_table`.
void PausingCode::write_head(std::uint32_t number) {
  const Site& site = found_.sites[number];
  const Routes& routes = routes_.of_site[number];
  if (site.kind == SiteKind::passage && routes.inner.empty()) return;
  const std::size_t height = blocks_.back().below.size();
  spill(site.operands, height);
  for (const std::uint32_t name : std::views::reverse(routes.blocks)) {
    const bool is_own = routes_.is_hoisted[name];
    open_block_(is_own ? block_type(layout_.plan.module, function_.encoding_of(name)).results
                       : Types());
    depths_[name] = depth_++;
  }
  const std::uint64_t pending = site.kind == SiteKind::entry ? 1 : 0;
  if (site.kind == SiteKind::passage) {
    slots_.get_slot(kTargetSlot);
    slots_.push_number(kNoTarget);
    code_.byte(op::i32_ne);
    open_cold_path();
  } else if (layout_.second_copy) {
    open(op::block);
  } else {
    engine_.test_pause_limit(pending);
    open_cold_path();
  }
  write_routes(routes);
  if (site.kind != SiteKind::passage) {
    engine_.save_gas(pending);
    save_frame(site);
  }
  close();
  reload(site.operands, height);
}

// A site that is only passed on the way gets its values too, although they are wrong. Otherwise
// the engine would have to keep older values of these locals alive around the outer loop.
void PausingCode::write_routes(const Routes& routes) {
  for (const std::uint32_t number : routes.inner) {
    const Site& site = found_.sites[number];
    slots_.get_slot(kTargetSlot);
    slots_.push_number(routes_.of_site[number].last);
    code_.byte(op::i32_le_u);
    open_cold_path();
    if (site.kind == targets_) arrive(number);
    load_frame(site);
    if (site.kind == SiteKind::call && layout_.plan.module.throws) {
      slots_.get_slot(kHasThrownSlot);
      open(op::if_then);
      slots_.rethrow();
      close();
    }
    code_.with_index(op::br, label_at(depths_.at(site.instruction)));
    close();
  }
}

/// Ends the resuming, if this site is the target.
void PausingCode::arrive(std::uint32_t number) {
  const bool is_certain = routes_.of_site[number].inner.empty();
  if (!is_certain) {
    slots_.get_slot(kTargetSlot);
    slots_.push_number(number);
    code_.byte(op::i32_eq);
    open_cold_path();
  }
  slots_.push_number(kNoTarget);
  slots_.set_slot(kTargetSlot);
  slots_.get_slot(kGasCorrectionSlot);
  engine_.correct_gas();
  if (!is_certain) close();
}

void PausingCode::finish_call(std::uint32_t number) {
  const Site& site = found_.sites[number];
  const bool is_entered = routes_.of_site[number].is_entered;
  const std::size_t base = blocks_.back().below.size();
  const Types stack = stacked(site.operands, site.results);
  const std::size_t from = is_entered || site.operands.size() > base ? base : stack.size();
  spill(stack, from);
  engine_.test_unwinding();
  open_cold_path();
  save_frame(site);
  close();
  if (is_entered) close();
  reload(stack, from);
}

void PausingCode::save_frame(const Site& site) {
  slots_.rewind();
  for (const auto& [local, tolerated] : site.locals) {
    nans_.forget_payloads(local, tolerated);
    slots_.store(local);
  }
  for (std::size_t i = 0; i < site.operands.size(); ++i) {
    slots_.store(operand_locals_.at({i, site.operands[i]}));
  }
  slots_.push_number(site.offset);
  code_.with_index(op::br, label_at(kUnwindingDepth));
}

void PausingCode::load_frame(const Site& site) {
  slots_.rewind();
  for (const LiveLocal& local : site.locals) {
    slots_.load(code_.local_type(local.index));
    code_.set(local.index);
    nans_.renew_shadows(local.index);
  }
  const Types stack = stacked(site.operands, site.results);
  for (const ValueType type : stack) slots_.load(type);
  spill(stack, 0);
}

// --- The program's instructions

bool PausingCode::replace(std::size_t index) {
  const Instruction& instruction = function_.code[index];
  const std::uint16_t opcode = instruction.opcode;
  if (op::opens_block(opcode)) return replace_opener(index);
  const std::size_t opener = blocks_.back().opener;
  const bool is_hoisted = blocks_.size() > 1 && routes_.is_hoisted[opener];
  switch (opcode) {
    case op::if_else:
      if (is_hoisted) begin_else();
      return is_hoisted;
    case op::end:
      if (is_hoisted && depths_.contains(index)) begin_else();
      close();
      return true;
    case op::br:
    case op::br_if:
      code_.with_index(opcode, new_label(instruction.immediate));
      return true;
    case op::br_table:
      code_.with_index(opcode, instruction.label_count - 1);
      for (const std::uint32_t label : function_.labels_of(instruction))
        code_.number(new_label(label));
      return true;
    case op::data_drop:
    case op::elem_drop:
      slots_.push_number(1);
      code_.with_index(
          op::global_set,
          layout_.drop_flag(layout_.plan.segment_drops.at(function_.encoding_of(index))));
      [[fallthrough]];
    default:
      return layout_.second_copy && replace_in_second_copy(index);
  }
}

bool PausingCode::replace_opener(std::size_t index) {
  const Instruction& opener = function_.code[index];
  Block& block = blocks_.back();
  if (!routes_.is_hoisted[index]) {
    if (opener.opcode == op::try_table) write_try_table(index);
    block.depth = depth_++;
    return opener.opcode == op::try_table;
  }
  block.depth = depths_.at(index);
  if (opener.opcode == op::if_then) {
    code_.byte(op::i32_eqz);
    code_.with_index(op::br_if, label_at(depths_.at(opener.else_index)));
    reload(stacked(block.below, block.type.params), block.below.size());
  }
  return true;
}

void PausingCode::write_try_table(std::size_t index) {
  Reader in(function_.encoding_of(index));
  in.byte();
  in.s33();  // the block type
  const std::uint32_t count = in.u32();
  code_.copy(in.since(0));
  for (std::uint32_t i = 0; i < count; ++i) {
    const std::size_t begin = in.offset();
    if (in.byte() < 2) in.u32();  // the kind and the tag
    code_.copy(in.since(begin));
    code_.number(new_label(in.u32() + 1));  // Its labels are counted from outside.
  }
}

/// Ends the first branch of a hoisted `if`.
void PausingCode::begin_else() {
  const Block& block = blocks_.back();
  code_.with_index(op::br, label_at(block.depth));
  close();
  reload(stacked(block.below, block.type.params), block.below.size());
}

/// Replaces the instructions that name a function or a segment, which only the main module has.
bool PausingCode::replace_in_second_copy(std::size_t index) {
  const PausePlan& plan = layout_.plan;
  const std::uint16_t opcode = function_.code[index].opcode;
  const auto function = static_cast<std::uint32_t>(function_.code[index].immediate);
  switch (opcode) {
    case op::call:
    case op::return_call:
      slots_.push_number(function);
      slots_.call_link(opcode == op::call ? op::call_indirect : op::return_call_indirect,
                       plan.module.functions[function]);
      return true;
    case op::ref_func:
      slots_.push_number(function);
      code_.with_index(op::table_get, plan.links_table());
      return true;
    case op::memory_init:
    case op::table_init:
      slots_.call_helper(plan.segment_link(function_.encoding_of(index)), HelperType::init);
      return true;
    case op::data_drop:
    case op::elem_drop:
      slots_.call_helper(plan.segment_link(function_.encoding_of(index)), HelperType::drop);
      return true;
    default:
      return false;
  }
}

// --- Blocks

void PausingCode::open(unsigned opcode) {
  code_.byte(opcode);
  code_.byte(kEmptyBlock);
  ++depth_;
}

void PausingCode::open_cold_path() {
  code_.hint(false);
  open(op::if_then);
}

void PausingCode::close() {
  code_.byte(op::end);
  --depth_;
}

std::uint32_t PausingCode::new_label(std::uint64_t label) const {
  return label_at(blocks_[blocks_.size() - 1 - label].depth);
}

bool PausingCode::has_site_at(std::size_t index) const {
  return next_site_ < found_.sites.size() && found_.sites[next_site_].instruction == index;
}

}  // namespace vcp::wasm
