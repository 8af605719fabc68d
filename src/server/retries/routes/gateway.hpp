// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rest/state.hpp"
#include "retries/steps/step.hpp"
#include "vcp/http/principal.hpp"

namespace vcp::rest {

/// Lets a retry submit tasks in the name of a client, by the rules of any submission.
class ClientGateway final : public server::RetryGateway {
 public:
  ClientGateway(State& api, const http::Principal& who) : api_(api), who_(who) {}

  [[nodiscard]] Async<Result<server::SubmitTask>> prepare(model::TaskSpec spec) override;
  [[nodiscard]] Result<> check_limits(const model::TaskSpec& spec) const override;
  [[nodiscard]] Result<Hold> hold_set(const model::SetId& set) override;
  [[nodiscard]] Result<Hold> hold_pipelines(const std::string& owner) override;
  [[nodiscard]] std::optional<TokenId> token() const override;

 private:
  State& api_;
  const http::Principal& who_;
};

}  // namespace vcp::rest
