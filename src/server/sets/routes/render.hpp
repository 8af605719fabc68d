// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "rest/endpoint.hpp"
#include "retries/repair.hpp"
#include "retries/start.hpp"
#include "sets/summary.hpp"

namespace vcp::rest {

inline constexpr FieldSpec kNextRetryCursor{
    .name = "next_cursor",
    .help =
        "Only from a retry with `partial` or `suspect` that has work left: the `cursor` that "
        "continues it.",
    .empty = Empty::left_out};

/// A set as it appears in responses.
struct SetResponse {
  const model::Set& set;
  server::SetDoubts doubts = {};
  std::string next_cursor = {};
  const server::RetryReport* report = nullptr;
  const server::RepairReport* repair = nullptr;
};

[[nodiscard]] std::string render_set(const SetResponse& response);
[[nodiscard]] std::string render_set_summary(const server::SetSummary& summary,
                                             const server::SetDoubts& doubts);

/// Defines `Set` and `SetSummary`.
void define_set_schemas(Endpoints& endpoints);

}  // namespace vcp::rest
