// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "records/training/records.hpp"
#include "rest/state.hpp"
#include "vcp/base/json.hpp"
#include "vcp/fl/privacy.hpp"

namespace vcp::rest {

/// A request to create a federated learning job.
struct FlRequest {
  server::FlTerms terms{.target_clients = 0};
  double round_timeout_sec = 0;
  std::optional<fl::PrivacyPlan> plan = {};  ///< set only for a private job
};

template <class Visitor>
void describe(Visitor& visit, Is<FlRequest> auto& r) {
  describe(visit, r.terms);
  visit(r.round_timeout_sec,
        {.name = "round_timeout_sec", .least = 1, .greatest = 30 * 24 * 60 * 60, .required = true});
}

/// Parses the body of POST /fl/jobs. Fails with `invalid`, listing every bad field.
[[nodiscard]] Result<FlRequest> parse_fl_job(json::Value body, const Limits& limits);

/// Returns whether `text` is a valid client id: 1 to 64 letters, digits, `_`, `-` or `.`.
[[nodiscard]] bool is_client_id(std::string_view text);

}  // namespace vcp::rest
