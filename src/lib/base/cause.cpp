// SPDX-License-Identifier: Apache-2.0
#include "vcp/base/cause.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace vcp {
namespace {

constexpr auto kCauseNames = std::to_array<std::string_view>(
    {"ambiguous_id", "request_in_progress", "needs_checkpoints", "scratch_over_limit",
     "circuit_mismatch", "job_paused", "different_update", "database", "certificate"});
static_assert(kCauseNames.size() == std::to_underlying(Cause::certificate) + 1U);

constexpr auto kFailureCauseNames = std::to_array<std::string_view>(
    {"memory_limit", "scratch_limit", "no_dev_null", "no_running_clock", "native_stack_full",
     "unusable_state", "unsatisfied_circuit", "storage_quota", "predecessor_incomplete"});
static_assert(kFailureCauseNames.size() ==
              std::to_underlying(FailureCause::predecessor_incomplete) + 1U);

bool is_cause_entry(const FieldError& field) { return field.pointer.starts_with('#'); }

}  // namespace

std::string_view to_string(Cause cause) { return kCauseNames.at(std::to_underlying(cause)); }

std::string_view to_string(FailureCause cause) {
  return kFailureCauseNames.at(std::to_underlying(cause));
}

std::optional<Cause> parse_cause(std::string_view name) {
  const auto* const found = std::ranges::find(kCauseNames, name);
  if (found == kCauseNames.end()) return std::nullopt;
  return static_cast<Cause>(found - kCauseNames.begin());
}

FieldError cause_entry(Cause cause, std::string argument) {
  return {.pointer = std::string("#").append(to_string(cause)), .detail = std::move(argument)};
}

std::unexpected<Error> fail(Code code, Cause cause, std::string message) {
  return std::unexpected(
      Error{.code = code, .message = std::move(message), .fields = {cause_entry(cause)}});
}

std::optional<Cause> cause_of(const Error& error) {
  const auto entry = std::ranges::find_if(error.fields, is_cause_entry);
  return entry == error.fields.end() ? std::nullopt : parse_cause(entry->pointer.substr(1));
}

std::string_view cause_argument(const Error& error) {
  const auto entry = std::ranges::find_if(error.fields, is_cause_entry);
  return entry == error.fields.end() ? std::string_view() : std::string_view(entry->detail);
}

Error without_cause(Error error) {
  std::erase_if(error.fields, is_cause_entry);
  return error;
}

}  // namespace vcp
