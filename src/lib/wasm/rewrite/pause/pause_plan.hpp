// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/wasm/decoder.hpp"

/// The facts on which a pausable module, its second copies and its host must agree.
namespace vcp::wasm {

/// The beginning of every name that a pausable module exports for pausing.
inline constexpr std::string_view kPauseExportPrefix = "vcp pause ";

/// The only function that a pausable module exports. It takes the link of a helper and an argument,
/// and returns the helper's result. All three are of type i32.
inline constexpr std::string_view kHelperExport = "vcp pause helper";

/// The name of every second copy's module, and of the module from which it imports.
inline constexpr std::string_view kSecondCopyName = "vcp second copy";

/// Returns the name under which a pausable module exports a table, memory, global or tag.
[[nodiscard]] std::string pause_export(ExternKind kind, std::uint32_t index);

/// Returns the name of a *slot*: a global through which the module and its host exchange a value.
[[nodiscard]] std::string slot_export(std::uint32_t slot);

[[nodiscard]] constexpr ValueType type_of_slot(std::uint32_t slot) {
  return slot % 2 == 0 ? ValueType::i32 : ValueType::i64;
}

inline constexpr std::uint32_t kTargetSlot = 0;         ///< the number of the site to resume
inline constexpr std::uint32_t kGasCorrectionSlot = 1;  ///< added to the gas count at that site
inline constexpr std::uint32_t kHasThrownSlot = 2;      ///< whether its call has thrown
inline constexpr std::uint32_t kNextParkedSlot = 4;     ///< the next free place for an exception
inline constexpr std::uint32_t kCatchesSlot = 6;  ///< whether the host wants an exception back
inline constexpr std::uint32_t kFirstValueSlot = 8;

/// The value of kTargetSlot while the program runs as usual.
inline constexpr std::uint32_t kNoTarget = UINT32_MAX;

/// An exception has no bytes, so a table holds it during a pause, and its place there stands for
/// it. Place 0 means null.
inline constexpr std::uint32_t kThrownPlace = 1;  ///< for the one that a resumed frame has thrown
inline constexpr std::uint32_t kFirstParkedPlace = 2;

/// A value passes through the slots as one *word*, or as two of type i64 if it is a vector. Returns
/// the slot for a word. A function reference uses PausePlan::reference_link instead.
[[nodiscard]] constexpr std::uint32_t slot_of(std::uint32_t word, ValueType type) {
  return kFirstValueSlot + 2 * word + (type == ValueType::i64 || type == ValueType::f64 ? 1 : 0);
}

/// The functions that every pausable module gains.
enum class Helper : std::uint8_t {
  take_frame,    ///< passes the offset of a site to the host, which then reads the slots
  call_helper,   ///< kHelperExport
  park,          ///< returns a place for an exception
  unpark,        ///< takes it from there
  save_globals,  ///< This and the following are for the host to call.
  load_globals,  ///< also drops the segments that the state has dropped
  grow_memory,   ///< grows it to the size that is given, and returns the resulting size
  count,
};

/// The analysis of a whole module. Saved states depend on it: see kMachineStateVersion.
///
/// The module gains a table, the *links*, through which the host and the second copies reach its
/// functions. The link of a function or helper is its index.
struct PausePlan {
  /// The module must be valid, and must outlive the plan. Throws a Refusal if it is too large.
  explicit PausePlan(const DecodedModule& decoded);

  [[nodiscard]] std::uint32_t links_table() const;
  [[nodiscard]] std::uint32_t link_of(Helper helper) const;

  /// Returns the helper that executes an instruction of `segment_inits` or `segment_drops`, since a
  /// second copy cannot import segments.
  [[nodiscard]] std::uint32_t segment_link(std::string_view encoding) const;

  /// Returns the helper that calls the link which it is given, as if it were `function`. It takes
  /// the arguments from the slots, puts the results there, and returns whether it has caught an
  /// exception.
  [[nodiscard]] std::uint32_t entry_link(std::uint32_t function) const;

  /// Returns the first link after the helpers, which the host must fill.
  [[nodiscard]] std::uint32_t hook_link() const;
  [[nodiscard]] std::uint32_t null_link() const { return hook_link() + 1; }
  [[nodiscard]] std::uint32_t second_copy_link(std::uint32_t function) const;
  [[nodiscard]] std::uint32_t reference_link(std::uint32_t word) const;

  /// Returns the types that Helper::save_globals saves: those of the mutable globals, and then a
  /// flag for each of `segment_drops`.
  [[nodiscard]] std::vector<ValueType> saved_global_types() const;

  const DecodedModule& module;
  /// By function. The others always return soon, and are written as in an ordinary module.
  std::vector<bool> may_pause;
  std::vector<std::uint32_t> changed_tables;  ///< those that any instruction can change
  /// The encodings of the instructions that name a segment, each once and with its number.
  std::map<std::string_view, std::uint32_t> segment_inits;
  std::map<std::string_view, std::uint32_t> segment_drops;
  /// The types of the functions that the host may enter, each with its number.
  std::map<std::uint32_t, std::uint32_t> entered_types;
};

}  // namespace vcp::wasm
