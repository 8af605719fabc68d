// SPDX-License-Identifier: Apache-2.0
#include "nodes/node_protocol.hpp"
#include "rest/handlers.hpp"
#include "rest/responses.hpp"
#include "vcp/base/try.hpp"
#include "vcp/model/protocol/member_writer.hpp"

namespace vcp::rest {

namespace {

constexpr std::uint64_t kMaxLeases = 4'096;
constexpr Duration kMaxWait{60'000};

}  // namespace

Async<Handled> post_leases(State& api, http::Request& request) {
  NodeId id{std::string(request.param("id"))};
  VCP_CO_TRY(check_acts_for(request.principal, id.value));
  VCP_CO_TRY_ASSIGN(const auto query, Query::parse(request, {"max", "wait"}));
  VCP_CO_TRY_ASSIGN(const auto max, query.integer("max", 1, kMaxLeases, 1));
  VCP_CO_TRY_ASSIGN(const auto wait, query.wait(kMaxWait));

  VCP_CO_TRY_ASSIGN(const auto offers, co_await api.coordinator().lease(
                                           std::move(id), static_cast<std::uint32_t>(max), wait));
  if (const Result<> authorized = check_token(api, request.principal); !authorized) {
    server::TakeBackLeases command{offers};
    const Result<> taken = co_await api.coordinator().send(std::move(command));
    static_cast<void>(taken);  // if the command fails, the leases simply expire
    co_return std::unexpected(authorized.error());
  }
  auto inputs = co_await server::read_inputs(api.coordinator(), offers);
  const Time now = api.now();
  protocol::Leases given;
  given.leases.reserve(offers.size());
  for (std::size_t i = 0; i < offers.size(); ++i) {
    const scheduler::Offer& offer = offers[i];
    given.leases.push_back(
        server::to_lease(*offer.task, offer.lease, offer.deadline - now, std::move(inputs[i])));
    given.leases.back().deadline = to_rfc3339(offer.deadline);
  }
  co_return json_response(protocol::to_json(given));
}

}  // namespace vcp::rest
