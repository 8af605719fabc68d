// SPDX-License-Identifier: Apache-2.0
#include "machine.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "rewrite/counters.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/text/state_flaws.hpp"
#include "vcp/base/try.hpp"

namespace vcp::wasm {
namespace {

/// The gas count of a frame on its way to the site at which it resumes. It is above every limit.
constexpr std::uint64_t kResumingGas = std::uint64_t{3} << 61;

}  // namespace

Machine::Machine(Call& call, const PausePlan& plan, MachineEngine& engine)
    : call_(call),
      plan_(plan),
      engine_(engine),
      sites_(plan),
      slots_(plan, engine),
      phase_(plan.module.start ? Phase::start_function : Phase::main) {}

bool Machine::instantiate() {
  if (!engine_.instantiate([this](std::uint32_t offset) { take_frame(offset); })) return false;
  engine_.set_slot(kTargetSlot, kNoTarget);
  return true;
}

// --- Running

// The program also pauses when it is out of gas or interrupted, and at each loop of a second copy.
bool Machine::run(std::uint64_t until_gas) {
  until_gas = std::max(until_gas, call_.gas_used() + 1);
  while (true) {
    engine_.set_pause_limit(std::min(until_gas - 1, call_.gas_limit()));
    if (pauses_soon_) engine_.set_pause_limit(0);
    if (!step()) return false;
    if (frames_.empty() || frames_.back().shape->kind == SiteKind::call) continue;
    call_.check_time();
    if (call_.gas_used() > call_.gas_limit()) call_.stop(RunStatus::out_of_gas, {});
    if (call_.stopped()) return false;
    if (pauses_soon_.exchange(false) || call_.gas_used() >= until_gas) return true;
  }
}

void Machine::pause_soon() {
  pauses_soon_ = true;
  engine_.set_pause_limit(0);
}

/// Runs the innermost frame until it returns, throws or pauses. Returns false at the end.
bool Machine::step() {
  if (!frames_.empty()) {
    const Frame frame = std::move(frames_.back());
    frames_.pop_back();
    frame_words_ -= frame.values.size();
    if (frame.shape->has_handlers) --catching_frames_;
    return resume(frame);
  }
  if (std::exchange(has_entered_phase_, true)) return end_phase();
  const DecodedModule& module = plan_.module;
  const std::uint32_t function =
      (phase_ == Phase::main ? module.find_function("_start") : module.start).value();
  return enter(function, function);
}

bool Machine::resume(const Frame& frame) {
  const FrameShape& shape = *frame.shape;
  if (shape.kind == SiteKind::call && !engine_.add_second_copy(shape.function)) return false;
  slots_.write(shape.saved, frame.values);
  if (shape.kind == SiteKind::entry) {
    --call_.gas_used();  // The entry charges its unit again.
    return enter(shape.function, shape.function);
  }
  if (shape.kind == SiteKind::call) {
    slots_.write(word_types(shape.results), results_, frame.values.size());
    engine_.set_slot(kHasThrownSlot, has_thrown_ ? 1 : 0);
  }
  const std::uint64_t gas = std::exchange(call_.gas_used(), kResumingGas);
  engine_.set_slot(kTargetSlot, shape.number);
  engine_.set_slot(kGasCorrectionSlot, gas - kResumingGas);
  const bool is_copy = shape.kind == SiteKind::call;
  const bool goes_on =
      enter(is_copy ? plan_.second_copy_link(shape.function) : shape.function, shape.function);
  if (call_.gas_used() == kResumingGas) call_.gas_used() = gas;  // The engine could not start.
  return goes_on;
}

/// Calls a function or its second copy.
bool Machine::enter(std::uint32_t link, std::uint32_t function) {
  engine_.set_depth(static_cast<std::uint32_t>(frames_.size()));
  engine_.set_slot(kNextParkedSlot,
                   frames_.empty() ? kFirstParkedPlace : frames_.back().next_parked);
  // An exception that no frame can catch is left to the engine, which knows where it was thrown.
  engine_.set_slot(kCatchesSlot, catching_frames_ > 0 || phase_ == Phase::start_function ? 1 : 0);
  const std::optional<std::uint32_t> has_thrown =
      engine_.call_helper(plan_.entry_link(function), link);
  if (!unwound_.empty()) {
    keep_unwound_frames();
  } else if (has_thrown) {
    const WordTypes types = word_types(plan_.module.function_type(function).results);
    has_thrown_ = *has_thrown != 0;
    results_ = has_thrown_ ? Words(types.size()) : slots_.read(types);
  }
  return has_thrown.has_value();
}

/// Continues after the outermost frame has ended.
bool Machine::end_phase() {
  if (phase_ == Phase::main) return false;
  if (has_thrown_) call_.stop(RunStatus::trap, "uncaught exception in the start function");
  phase_ = Phase::main;
  has_entered_phase_ = false;
  return !has_thrown_;
}

// --- Pausing

void Machine::take_frame(std::uint32_t offset) {
  const FrameShape* shape = sites_.find(offset);
  VCP_CHECK(shape != nullptr);
  unwound_.push_back({.shape = shape, .values = slots_.read(shape->saved)});
  if (unwound_.size() == 1) {
    paused_gas_ = std::exchange(call_.gas_used(), static_cast<std::uint64_t>(kUnwindingGas));
  }
  count_frame(*shape);
  if (frame_words_ > kMaxMachineStateBytes / sizeof(std::uint64_t)) {
    call_.stop(RunStatus::node_error,
               fmt::format("the program cannot pause: its active functions hold more than {} bytes",
                           kMaxMachineStateBytes));
  }
}

void Machine::count_frame(const FrameShape& shape) {
  frame_words_ += shape.saved.size();
  if (shape.has_handlers) ++catching_frames_;
}

void Machine::keep_unwound_frames() {
  call_.gas_used() = paused_gas_;
  const auto next_parked = static_cast<std::uint32_t>(engine_.slot(kNextParkedSlot));
  for (Frame& frame : std::views::reverse(unwound_)) {
    frame.next_parked = next_parked;
    frames_.push_back(std::move(frame));
  }
  unwound_.clear();
}

// --- States

std::optional<std::string> Machine::save() {
  if (!engine_.call_helper(plan_.link_of(Helper::save_globals), 0)) return std::nullopt;
  MachineState state{.gas = call_.gas_used(),
                     .phase = phase_,
                     .globals = slots_.read(word_types(plan_.saved_global_types())),
                     .frames = frames_};
  for (const std::uint32_t table : plan_.changed_tables)
    state.tables.push_back(slots_.read_table(table));
  return write_machine_state(state);
}

Result<> Machine::restore(std::string_view bytes) {
  VCP_TRY_ASSIGN(MachineState state, read_machine_state(bytes, sites_));
  if (state.gas <= call_.gas_used() || state.gas > call_.gas_limit()) {
    return refuse_state(StateFlaw::unreachable_gas,
                        fmt::format("{} is not one that this call can reach", state.gas));
  }
  slots_.write(word_types(plan_.saved_global_types()), state.globals);
  bool is_restored = engine_.call_helper(plan_.link_of(Helper::load_globals), 0).has_value();
  for (std::size_t i = 0; is_restored && i < state.tables.size(); ++i) {
    is_restored = slots_.write_table(plan_.changed_tables[i], state.tables[i]);
  }
  if (!is_restored) return fail(Code::unavailable, "the call ended while its state was restored");
  call_.gas_used() = state.gas;
  phase_ = state.phase;
  has_entered_phase_ = true;
  frames_ = std::move(state.frames);
  for (const Frame& frame : frames_) count_frame(*frame.shape);
  return {};
}

bool Machine::grow_memory(std::uint32_t pages) {
  return engine_.call_helper(plan_.link_of(Helper::grow_memory), pages) == pages;
}

}  // namespace vcp::wasm
