// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "compile/engine_state.hpp"
#include "oracle.hpp"

namespace vcp::wasm {

/// A program that has paused or ended.
struct Snapshot {
  std::uint64_t gas = 0;
  std::optional<std::string> state = {};  ///< unset at the end, and while an exception is held
  std::string memory = {};
  bool was_refused_memory = false;
  std::optional<Outcome> outcome = {};  ///< set at the end
};

/// Compares a command that is paused with its ordinary variant.
class PausedCommand {
 public:
  explicit PausedCommand(std::string binary, Invocation invocation = {});

  /// Pauses one instance at each site at first, and then at ever wider random distances. If the
  /// module has no imports, also restores the states in new instances, of both engines' variants,
  /// and requires the same later states. Each run must end as the ordinary one does.
  [[nodiscard]] testing::AssertionResult is_unchanged_by_pauses();

  /// Returns the pauses of that first instance.
  [[nodiscard]] const std::vector<Snapshot>& pauses() const { return pauses_; }

  [[nodiscard]] Snapshot run_uninterrupted() const;

  /// Runs a new instance from a pause, or from the beginning. Fails if its state is refused.
  [[nodiscard]] Result<Snapshot> run(const Snapshot* from, std::uint64_t until_gas,
                                     bool as_browser = false);

 private:
  class Instance;
  class BrowserLikeEngine;

  [[nodiscard]] testing::AssertionResult restores_each_state(const Snapshot& ending);

  std::string binary_;
  Invocation invocation_;
  Program ordinary_;
  Program pausable_;
  Program for_browsers_;
  std::map<std::uint32_t, ModulePtr> copies_for_browsers_;
  std::vector<Snapshot> pauses_;
};

/// Does the same for a module without imports, as a command that makes the calls and checks their
/// results. Calls that fail are left out, apart from one at the end.
[[nodiscard]] testing::AssertionResult is_unchanged_by_pauses(const std::string& binary,
                                                              std::span<const Step> steps,
                                                              std::uint64_t gas);

}  // namespace vcp::wasm
