// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "assembly/assembly.hpp"
#include "retries/steps/step.hpp"

namespace vcp::sim {

/// Does for the loops of retries what the routes do in the real server. It serves one request.
class Gateway final : public server::RetryGateway {
 public:
  /// The state that all requests share.
  struct Shared {
    std::function<void(const server::Views&, const model::TaskSpec&)> before_submission;
    std::uint64_t submissions = 0;
    /// Each server has holds of its own, which end with its coroutines.
    std::map<std::pair<const server::Assembly*, std::string>, std::weak_ptr<void>> holds = {};
  };

  Gateway(Shared& shared, const server::Assembly& server) : shared_(shared), server_(server) {}

  [[nodiscard]] Async<Result<server::SubmitTask>> prepare(model::TaskSpec spec) override;
  [[nodiscard]] Result<> check_limits(const model::TaskSpec& /*spec*/) const override { return {}; }
  [[nodiscard]] Result<Hold> hold_set(const model::SetId& set) override {
    return hold(set.to_string());
  }
  [[nodiscard]] Result<Hold> hold_pipelines(const std::string& owner) override {
    return hold(owner);
  }
  [[nodiscard]] std::optional<TokenId> token() const override { return std::nullopt; }

 private:
  [[nodiscard]] Result<Hold> hold(std::string name);

  Shared& shared_;
  const server::Assembly& server_;
};

}  // namespace vcp::sim
