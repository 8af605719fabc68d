// SPDX-License-Identifier: Apache-2.0
#include "trap.hpp"

#include <fmt/format.h>

#include "vcp/base/text/utf8_text.hpp"

namespace vcp::wasm {
namespace {

/// Returns the reason for a trap. Compiled circuits report their traps in the same words. Those are
/// stored in the witness generator, whose hash must not change.
std::string_view describe(wasmtime_trap_code_t code) {
  switch (code) {
    case WASMTIME_TRAP_CODE_MEMORY_OUT_OF_BOUNDS:
      return "memory access out of bounds";
    case WASMTIME_TRAP_CODE_TABLE_OUT_OF_BOUNDS:
      return "table access out of bounds";
    case WASMTIME_TRAP_CODE_INDIRECT_CALL_TO_NULL:
      return "indirect call to null";
    case WASMTIME_TRAP_CODE_BAD_SIGNATURE:
      return "indirect call of a function of another type";
    case WASMTIME_TRAP_CODE_INTEGER_OVERFLOW:
      return "integer overflow";
    case WASMTIME_TRAP_CODE_INTEGER_DIVISION_BY_ZERO:
      return "integer division by zero";
    case WASMTIME_TRAP_CODE_BAD_CONVERSION_TO_INTEGER:
      return "invalid conversion of a float to an integer";
    case WASMTIME_TRAP_CODE_UNREACHABLE_CODE_REACHED:
      return "unreachable executed";
    default:
      return "trap";
  }
}

std::string_view view_of(const wasm_name_t* name) {
  return name == nullptr ? std::string_view() : std::string_view(name->data, name->size);
}

bool is_in_copy(const wasm_frame_t& frame, const SecondCopy* copy) {
  return copy != nullptr && view_of(wasmtime_frame_module_name(&frame)) == kSecondCopyName;
}

}  // namespace

std::string describe(const wasm_trap_t& trap, const OffsetMap& offsets, const SecondCopy* copy) {
  wasmtime_trap_code_t code = 0;
  std::string text(wasmtime_trap_code(&trap, &code) ? describe(code) : "uncaught exception");
  text += name_function(trap, copy);
  constexpr std::size_t kUnknown = SIZE_MAX;
  const FramePtr frame(wasm_trap_origin(&trap));
  const std::size_t offset = frame == nullptr ? kUnknown : wasm_frame_module_offset(frame.get());
  // The program chooses its functions' names, so one must not end the detail. See failure_causes.
  if (offset == kUnknown) return text.ends_with(')') ? text + " at an unknown byte" : text;
  const OffsetMap& map = is_in_copy(*frame, copy) ? copy->offsets : offsets;
  return text + fmt::format(" at byte {}", map.original_of(offset));
}

std::string name_function(const wasm_trap_t& trap, const SecondCopy* copy) {
  const FramePtr frame(wasm_trap_origin(&trap));
  if (frame == nullptr) return {};
  const bool is_copy = is_in_copy(*frame, copy);
  std::string text =
      fmt::format(" in function {}", is_copy ? copy->function : wasm_frame_func_index(frame.get()));
  const std::string_view name =
      is_copy ? copy->name : view_of(wasmtime_frame_func_name(frame.get()));
  constexpr std::size_t kShown = 200;
  return name.empty() ? text : text + fmt::format(" ({})", utf8_prefix(name, kShown));
}

}  // namespace vcp::wasm
