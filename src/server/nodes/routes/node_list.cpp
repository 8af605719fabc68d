// SPDX-License-Identifier: Apache-2.0
// The list of nodes, by id, health or load.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>

#include "nodes.hpp"
#include "rankings.hpp"
#include "rest/authorization.hpp"
#include "rest/pagination.hpp"
#include "vcp/base/text/number.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

namespace {

using NodeFilter = std::function<bool(const model::Node&)>;

constexpr Parameter kNodeStatus{"status", param::Choice<model::NodeStatus>{"NodeStatus"},
                                "Only nodes in this state."};
constexpr Parameter kNodeRegion{"region", param::String{}, "Only nodes in this region."};
constexpr Parameter kOnProbation{"probation", param::Flag{},
                                 "Whether to list only the nodes that are on probation."};
constexpr Parameter kNodeType{"type", param::Choice<model::NodeType>{"NodeType"},
                              "Only nodes of this type."};
constexpr Parameter kNodeOrder{"sort", param::ChoiceOr<NodeOrder>{NodeOrder::id},
                               "By id, or with the least healthy or the busiest nodes first."};

Result<NodeFilter> node_filter_of(const Query& query) {
  VCP_TRY_ASSIGN(const auto status, query.get(kNodeStatus));
  VCP_TRY_ASSIGN(const auto type, query.get(kNodeType));
  VCP_TRY_ASSIGN(const auto region, query.get(kNodeRegion));
  VCP_TRY_ASSIGN(const bool on_probation, query.get(kOnProbation));
  return NodeFilter([=](const model::Node& node) {
    return (!status || node.status() == *status) && (!type || node.registration.type == *type) &&
           (!region || node.registration.region == *region) &&
           (!on_probation || node.is_on_probation());
  });
}

Pager page_by_id(const State& api, const Page& asked, const NodeFilter& admits) {
  Pager pager(asked.limit);
  for (const model::NodePtr& node :
       api.views.nodes.list(asked.cursor.value_or(""), asked.limit + 1, admits)) {
    if (pager.end_if_full()) break;
    pager.add(render_with_release(api, *node), node->id().value, node->commit);
  }
  return pager;
}

NodeRankings::Ptr rank_nodes(NodeListState& api, const http::Principal& who, NodeOrder order) {
  NodeRanking ranking{.order = order, .number = api.rankings.next_number(), .reader = who.token_id};
  for (const model::NodePtr& node : api.views.nodes.all()) {
    const double load =
        static_cast<double>(node->leases) / std::max(node->registration.threads, 1U);
    ranking.places.emplace_back(order == NodeOrder::busiest ? 1 - load : node->health_score(),
                                node->id().value);
  }
  std::ranges::sort(ranking.places);
  return std::make_shared<const NodeRanking>(std::move(ranking));
}

struct RankedCursor {
  NodeRanking::Place after;
  std::uint64_t ranking = 0;
};

/// Decodes "VALUE/RANKING ID". Releases up to 0.6.0 wrote "VALUE ID".
std::optional<RankedCursor> read_ranked_cursor(std::string_view text) {
  const auto value = take_number<double>(text);
  std::optional<std::uint64_t> ranking = 0;
  if (text.starts_with('/')) {
    text.remove_prefix(1);
    ranking = take_number<std::uint64_t>(text);
  }
  if (!value || !ranking || !text.starts_with(' ')) return std::nullopt;
  return RankedCursor{{*value, std::string(text.substr(1))}, *ranking};
}

Result<Pager> page_by_rank(NodeListState& api, const http::Principal& who, const Page& asked,
                           const NodeFilter& admits, NodeOrder order) {
  const std::optional<RankedCursor> cursor = asked.cursor.and_then(read_ranked_cursor);
  if (asked.cursor && !cursor) return bad_cursor("is from a list with a different sort order");
  NodeRankings::Ptr ranking = cursor ? api.rankings.find(order, cursor->ranking) : nullptr;
  if (!ranking) ranking = rank_nodes(api, who, order);

  const auto& places = ranking->places;
  Pager pager(asked.limit);
  auto place = cursor ? std::ranges::upper_bound(places, cursor->after) : places.begin();
  for (; place != places.end(); ++place) {
    const auto& [value, id] = *place;
    const model::NodePtr node = api.views.nodes.find(NodeId{id});
    if (!node || !admits(*node)) continue;
    if (pager.end_if_full()) {
      api.rankings.keep(ranking);
      break;
    }
    pager.add(render_with_release(api, *node), fmt::format("{}/{} {}", value, ranking->number, id),
              node->commit);
  }
  return pager;
}

Async<Handled> list_nodes(NodeListState& api, http::Request& request, Query query) {
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  VCP_CO_TRY_ASSIGN(const auto admits, node_filter_of(query));
  VCP_CO_TRY_ASSIGN(const NodeOrder order, query.get(kNodeOrder));
  const Result<Pager> pager = order == NodeOrder::id
                                  ? page_by_id(api, asked, admits)
                                  : page_by_rank(api, request.principal, asked, admits, order);
  VCP_CO_TRY(pager);
  VCP_CO_TRY(co_await api.coordinator.durable(pager->commit()));
  co_return pager->response(request);
}

}  // namespace

void add_node_list_endpoint(Endpoints& endpoints) {
  endpoints.add({.method = Method::get,
                 .path = "/api/v1/nodes",
                 .roles = kReaders,
                 .summary = "List nodes",
                 .detail =
                     "Sorted by health or load, all pages keep the order that the nodes had at the "
                     "first, and show their present values. The server remembers 16 such orders, "
                     "shared evenly among tokens, until it restarts. If it has forgotten one, the "
                     "list goes on by the present values, and may then repeat or miss nodes.",
                 .parameters = {kNodeStatus, kNodeRegion, kNodeType, kNodeOrder, kLimit, kCursor,
                                kOnProbation},
                 .success = {.schema = "NodeList", .paged = true},
                 .handler = list_nodes});
}

}  // namespace vcp::rest
