// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"

namespace vcp {

/// Tells apart errors with the same `Code`, for code that must react to one of them. Problem
/// responses name it as `cause`, and docs/reference/errors.md explains each.
enum class Cause : std::uint8_t {
  ambiguous_id,
  request_in_progress,
  needs_checkpoints,
  scratch_over_limit,  ///< Its argument is the limit in bytes.
  circuit_mismatch,
  job_paused,
  different_update,
  // The remaining causes are never sent to clients.
  database,     ///< Its argument is the SQLSTATE, if there is one.
  certificate,  ///< The peer's TLS certificate was refused.
};

/// Says more about a failed run or task than its `RunStatus`. A task's failure lists these as
/// `causes`. See `failure_causes`.
enum class FailureCause : std::uint8_t {
  memory_limit,
  scratch_limit,
  no_dev_null,
  no_running_clock,
  native_stack_full,
  unusable_state,
  unsatisfied_circuit,
  storage_quota,
  predecessor_incomplete,
};

[[nodiscard]] std::string_view to_string(Cause cause);
[[nodiscard]] std::string_view to_string(FailureCause cause);

/// Returns no value for a name that only a later release knows.
[[nodiscard]] std::optional<Cause> parse_cause(std::string_view name);

/// Returns the entry of `Error::fields` that carries a cause. `Error` is installed and cannot gain
/// a member. The entry's pointer begins with '#', unlike that of any real field.
[[nodiscard]] FieldError cause_entry(Cause cause, std::string argument = {});

/// Creates an error result that has a cause.
[[nodiscard, gnu::cold]] std::unexpected<Error> fail(Code code, Cause cause, std::string message);

[[nodiscard]] std::optional<Cause> cause_of(const Error& error);

/// Returns the argument of the error's cause, or "" if there is none.
[[nodiscard]] std::string_view cause_argument(const Error& error);

/// Leaves only real fields in the error. Call it before listing them, and before returning an
/// error through an installed header.
[[nodiscard]] Error without_cause(Error error);

}  // namespace vcp
