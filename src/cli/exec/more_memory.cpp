// SPDX-License-Identifier: Apache-2.0
#include "more_memory.hpp"

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "vcp/base/try.hpp"
#include "vcp/model/task_spec.hpp"

namespace vcp::cli::exec {
namespace {

/// Two such steps lead from the default to the most that the sandbox has.
constexpr std::uint32_t kMemoryGrowth = 4;
/// The scheduler draws a quorum only if more nodes than this remain beside those that it needs.
constexpr std::size_t kSpareNodesWithoutDraw = 2;
constexpr std::size_t kMaxListedNodes = 10'000;

struct MemoryOffer {
  std::string owner;
  std::uint32_t memory_mb = 0;
};

/// Says what a larger task needs from the mesh to be verified as the failed one was.
struct NodeNeeds {
  std::size_t runs = 1;
  bool needs_draw = false;
  std::size_t suitable_before = 0;  ///< how many nodes meet all requirements of the failed task
};

bool was_failure_verified(const TaskInfo& task, const AskedVerification& asked) {
  if (asked.mode == "recheck") return asked.probability.value_or(1) >= 1;
  // An adaptive quorum may take the word of a single node.
  if (asked.referee) return task.answers.size() > 1;
  return std::ranges::count(task.answers, "accepted", &TaskAnswer::judgement) > 1;
}

/// Returns the offers of the online nodes that have at least this much memory.
Result<std::vector<MemoryOffer>> list_memory_offers(Session& session, std::uint32_t least_mb) {
  VCP_TRY_ASSIGN(const auto nodes, session.list("/nodes?status=online", kMaxListedNodes));
  std::vector<MemoryOffer> offers;
  for (const std::string& text : nodes) {
    VCP_TRY_ASSIGN(NodeSummary node, parse_response<NodeSummary>(text));
    const auto memory_mb = static_cast<std::uint32_t>(
        std::clamp<double>(node.capabilities.memory_gb * 1024, 0, model::kMaxMemoryMb));
    if (memory_mb >= least_mb) offers.push_back({std::move(node.owner), memory_mb});
  }
  return offers;
}

bool suits_mesh(std::uint32_t memory_mb, const std::vector<MemoryOffer>& offers,
                const NodeNeeds& needs) {
  std::size_t too_small = 0;
  std::set<std::string> owners;
  for (const MemoryOffer& offer : offers) {
    if (offer.memory_mb < memory_mb) {
      ++too_small;
    } else {
      owners.insert(offer.owner);
    }
  }
  if (offers.size() < too_small + needs.runs) return false;
  if (!needs.needs_draw || too_small == 0) return true;
  // The list does not say which nodes meet the task's other requirements, so assume that all those
  // that drop out did.
  return owners.size() > 1 &&
         needs.suitable_before > too_small + needs.runs + kSpareNodesWithoutDraw;
}

}  // namespace

Result<MoreMemory> find_more_memory(Session& session, const TaskInfo& failed,
                                    std::uint32_t memory_mb) {
  const std::string route = "/tasks/" + failed.task_id;
  VCP_TRY_ASSIGN(const auto assurance, fetch<TaskAssurance>(session, route));
  const AskedVerification& asked = assurance.verification;
  if (!was_failure_verified(failed, asked))
    return fail(Code::conflict, "the failure was not verified");

  VCP_TRY_ASSIGN(const auto explanation, fetch<TaskExplanation>(session, route + "/explain"));
  const bool is_quorum = asked.mode != "recheck";
  const NodeNeeds needs{.runs = is_quorum ? std::max<std::size_t>(asked.agree, 2) : 1,
                        .needs_draw = is_quorum && !assurance.quorum_not_drawn,
                        .suitable_before = explanation.nodes_eligible};
  VCP_TRY_ASSIGN(const auto offers, list_memory_offers(session, memory_mb));
  // If the full step is too large for the mesh, the size of some node may still do.
  std::set<std::uint32_t, std::greater<>> sizes;
  for (const MemoryOffer& offer : offers) {
    if (offer.memory_mb > memory_mb)
      sizes.insert(std::min(offer.memory_mb, kMemoryGrowth * memory_mb));
  }
  for (const std::uint32_t size : sizes) {
    if (suits_mesh(size, offers, needs)) return MoreMemory{size, needs.needs_draw};
  }
  return fail(Code::conflict, needs.needs_draw ? "too few nodes have more for a drawn quorum"
                                               : "too few nodes have more");
}

}  // namespace vcp::cli::exec
