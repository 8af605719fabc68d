// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>

#include "vcp/base/run_status.hpp"

namespace vcp::model {

/// The rules that an engine follows: how it counts gas, how deep calls may nest, and which bits a
/// NaN has. Two runs under the same rules end identically on every machine. A node can declare any
/// rules, so no declaration may make a wrong result easier to get accepted.
struct Rules {
  std::uint32_t version = 0;  ///< Zero if the engine names none, as in releases up to 0.2.0.
  /// True for an engine without rules on an x86-64 processor that lacks FMA or SSE 4.1. It computes
  /// some instructions in library calls, whose NaNs are not canonical.
  bool has_other_nans = false;

  friend bool operator==(const Rules&, const Rules&) = default;
};

/// The rules of this release's sandbox, and so of the coordinator's own runs. The version must be
/// the one in wasm::Engine::name.
inline constexpr Rules kCurrentRules{.version = 1};

/// Reads the rules from an engine's name, such as "wasmtime-48.0.12/HASH/aarch64/rules-1".
[[nodiscard]] Rules rules_of(std::string_view engine);

/// Returns whether two runs must match exactly, including their gas.
[[nodiscard]] constexpr bool same_rules(Rules a, Rules b) {
  return a.version != 0 && a.version == b.version;
}

/// Returns whether a run hit a limit that it may not reach under the current rules. Such a claim
/// cannot be held against a node, so it is never taken on trust and earns none.
[[nodiscard]] constexpr bool depends_on_engine(RunStatus outcome, Rules rules) {
  return (outcome == RunStatus::stack_overflow || outcome == RunStatus::out_of_gas) &&
         rules != kCurrentRules;
}

}  // namespace vcp::model
