// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"
#include "vcp/log/receipt_check.hpp"

/// The rules of `check_receipt` that need no key. They take receipts in canonical form, without
/// evidence, and say nothing about who made them.
namespace vcp::log {

/// Checks that a receipt agrees with itself, and returns the level of verification that it states.
[[nodiscard]] Result<Assurance> check_stated_level(json::Value receipt);

/// Returns whether the task is known to be the first segment of a run, or is no segment.
[[nodiscard]] bool begins_run(json::Value receipt);

/// Returns whether the task is a segment whose program asked for another one.
[[nodiscard]] bool wants_next_segment(json::Value receipt);

/// Returns whether one segment can follow the other.
[[nodiscard]] bool continues_run(json::Value after, json::Value before);

}  // namespace vcp::log
