// SPDX-License-Identifier: Apache-2.0
#include "gateway.hpp"

#include <memory>
#include <utility>

#include "checkpoints/routes/options.hpp"
#include "content/routes/content.hpp"
#include "rest/authorization.hpp"
#include "sets/routes/sets.hpp"
#include "tasks/routes/proved_calls.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

namespace {

Result<server::RetryGateway::Hold> share_hold(Result<InFlightKeys::Hold> held) {
  VCP_TRY(held);
  return std::make_shared<InFlightKeys::Hold>(std::move(*held));
}

}  // namespace

Async<Result<server::SubmitTask>> ClientGateway::prepare(model::TaskSpec spec) {
  http::Principal who = who_;
  who.owner = spec.owner;
  Submission again;
  again.keeps_private = spec.is_private();
  again.salt = given_salt(spec);
  again.spec = without_call(std::move(spec));
  model::Payload& input = again.spec.input;
  if (input.content && api_.views.blobs.find(who.owner, *input.content)) {
    again.input_blob = *input.content;
  } else if (input.content) {
    VCP_CO_TRY_ASSIGN(auto bytes, co_await read_payload(api_, input));
    input.bytes = std::move(bytes);
    input.content.reset();
  }
  if (auto prepared = prepare_now(api_, who, again)) co_return std::move(*prepared);
  co_return co_await rest::prepare(api_, who, std::move(again));
}

Result<> ClientGateway::check_limits(const model::TaskSpec& spec) const {
  return check_changed_limits(spec);
}

Result<server::RetryGateway::Hold> ClientGateway::hold_set(const model::SetId& set) {
  return share_hold(rest::hold_set(api_, set));
}

Result<server::RetryGateway::Hold> ClientGateway::hold_pipelines(const std::string& owner) {
  return share_hold(
      api_.keys.hold("dependents " + owner, "another stage is being retried with its dependents"));
}

std::optional<TokenId> ClientGateway::token() const { return token_of(who_); }

}  // namespace vcp::rest
