// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <tuple>

#include "vcp/base/check.hpp"

namespace vcp::model {

/// Says who repeats a task whose refereed quorum has agreed.
enum class Audit : std::uint8_t { undecided, nobody, coordinator, node };

[[nodiscard]] std::span<const std::string_view> names_of(Audit);

/// The state of the checks that the coordinator adds to the votes on a task. Only `end_rerun` and
/// `dismiss_referee` undo another transition. docs/internals/verification.md says when each occurs.
class CheckState {
 public:
  // --- The coordinator's own run

  /// Returns whether the task is waiting for the coordinator to run it.
  [[nodiscard]] bool is_rerun_due() const { return rerun_due_; }

  /// Returns whether the coordinator has run the whole task and obtained the accepted result.
  [[nodiscard]] bool is_confirmed_by_rerun() const { return confirmed_by_rerun_; }

  /// Returns whether the coordinator's gas count has replaced that of a node with other rules.
  [[nodiscard]] bool has_gas_from_rerun() const { return gas_from_rerun_; }

  void request_rerun() { rerun_due_ = true; }
  void end_rerun() { rerun_due_ = false; }

  void confirm_by_rerun() {
    VCP_CHECK(!rerun_due_);
    confirmed_by_rerun_ = true;
  }

  void take_gas_from_rerun() {
    VCP_CHECK(!rerun_due_);
    gas_from_rerun_ = true;
  }

  // --- The referee of a quorum that depends on nodes on probation, or lacks a deciding node

  [[nodiscard]] bool is_referee_called() const { return referee_called_; }
  void call_referee() { referee_called_ = true; }
  void dismiss_referee() { referee_called_ = false; }

  // --- The choice of the quorum's nodes

  /// Returns whether a replica went to a node that was ready, instead of one that was drawn.
  [[nodiscard]] bool has_skipped_draw() const { return skipped_draw_; }
  void skip_draw() { skipped_draw_ = true; }

  // --- The audit, which moves only in the order undecided, coordinator, node, nobody

  [[nodiscard]] Audit audit() const { return audit_; }

  void give_audit_to_coordinator() {
    VCP_CHECK(audit_ == Audit::undecided);
    audit_ = Audit::coordinator;
  }

  void give_audit_to_node() {
    VCP_CHECK(audit_ == Audit::undecided || audit_ == Audit::coordinator);
    audit_ = Audit::node;
  }

  void waive_audit() { audit_ = Audit::nobody; }

  /// Returns references to the members for the store, which keeps them at separate places in a
  /// task's record. Loading bypasses the transitions, so it accepts every stored combination.
  [[nodiscard]] static auto stored_members(auto& state) {
    return std::tie(state.rerun_due_, state.confirmed_by_rerun_, state.gas_from_rerun_,
                    state.audit_, state.referee_called_, state.skipped_draw_);
  }

  friend bool operator==(const CheckState&, const CheckState&) = default;

 private:
  bool rerun_due_ = false;
  bool confirmed_by_rerun_ = false;
  bool gas_from_rerun_ = false;
  Audit audit_ = Audit::undecided;
  bool referee_called_ = false;
  bool skipped_draw_ = false;
};

}  // namespace vcp::model
