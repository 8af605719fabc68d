// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "site_catalog.hpp"
#include "vcp/base/result.hpp"

namespace vcp::wasm {

/// The version of the bytes below, and of the analyses that decide which functions have sites and
/// what each site saves. Increment it with any change to either.
inline constexpr std::uint64_t kMachineStateVersion = 1;

/// The size of the largest state. The frames of a larger one would not fit a node's stack.
inline constexpr std::size_t kMaxMachineStateBytes = std::size_t{64} << 20;

/// A word holds the bits of a number or of half a vector, extended with zeros. A reference is 0 if
/// it is null. Otherwise it is a function's index plus 1, or the place of an exception.
using Words = std::vector<std::uint64_t>;

enum class Phase : std::uint8_t { start_function, main };

struct Frame {
  const FrameShape* shape = nullptr;
  Words values = {};
  std::uint32_t next_parked = kFirstParkedPlace;  ///< above the places of this and all outer frames
};

/// The state of a paused program, apart from its memory.
///
/// Its bytes are little-endian numbers of 64 bits: the version, the gas count, the phase, the
/// globals, each changed table's size and elements, and then each frame's site and values.
struct MachineState {
  std::uint64_t gas = 0;
  Phase phase = Phase::main;
  Words globals = {};              ///< see PausePlan::saved_global_types
  std::vector<Words> tables = {};  ///< one for each of PausePlan::changed_tables
  std::vector<Frame> frames = {};  ///< outermost first
};

/// Returns nullopt if a frame holds an exception, or if the state is too large.
[[nodiscard]] std::optional<std::string> write_machine_state(const MachineState& state);

/// Reads untrusted bytes, and accepts only those that `write_machine_state` could give for frames
/// which fit together. The frames point into `sites`. Fails with `invalid`.
[[nodiscard]] Result<MachineState> read_machine_state(std::string_view bytes, SiteCatalog& sites);

/// Returns the index by which a state names a function. Engines differ in whether they can tell two
/// imports of one host function apart, so the first stands for all.
[[nodiscard]] std::uint32_t canonical_function(const DecodedModule& module, std::uint32_t function);

}  // namespace vcp::wasm
