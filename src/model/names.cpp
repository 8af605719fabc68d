// SPDX-License-Identifier: Apache-2.0
// The API names of the enumerators, in the order of their values.
#include <algorithm>
#include <array>

#include "vcp/model/node.hpp"
#include "vcp/model/task.hpp"

namespace vcp::model {
namespace {

template <std::size_t count>
using Names = std::array<std::string_view, count>;

constexpr Names<5> kNodeTypes{"compute", "gateway", "storage", "validator", "any"};
constexpr Names<4> kNodeStatuses{"online", "safe_mode", "draining", "offline"};
constexpr Names<4> kTaskTypes{"wasm_execution", "computation", "zk_proof", "federated_learning"};
constexpr Names<6> kTaskStatuses{"pending",   "running", "verifying",
                                 "completed", "failed",  "cancelled"};
constexpr Names<5> kStrategies{"weighted", "round_robin", "least_loaded", "latency_aware",
                               "spread"};
constexpr Names<5> kVerificationModes{"none", "quorum", "recheck", "auto", "proof"};
constexpr Names<4> kJudgements{"open", "accepted", "disputed", "inconclusive"};
constexpr Names<3> kCheckOutcomes{"right", "wrong", "not_compared"};
constexpr Names<4> kAudits{"undecided", "nobody", "coordinator", "node"};
constexpr Names<4> kSetStatuses{"running", "completed", "failed", "cancelled"};
constexpr Names<2> kOnFailures{"continue", "cancel"};
constexpr Names<2> kAfterFailures{"cancel", "run"};

template <class E>
std::string_view name_of(E value) {
  const auto names = names_of(value);
  const auto at = static_cast<std::size_t>(value);
  return at < names.size() ? names[at] : "unknown";
}

template <class E>
std::optional<E> value_of(std::string_view text) {
  const auto names = names_of(E{});
  const auto found = std::ranges::find(names, text);
  if (found == names.end()) return std::nullopt;
  return static_cast<E>(found - names.begin());
}

}  // namespace

std::span<const std::string_view> names_of(NodeType) { return kNodeTypes; }
std::span<const std::string_view> names_of(NodeStatus) { return kNodeStatuses; }
std::span<const std::string_view> names_of(TaskType) { return kTaskTypes; }
std::span<const std::string_view> names_of(TaskStatus) { return kTaskStatuses; }
std::span<const std::string_view> names_of(Strategy) { return kStrategies; }
std::span<const std::string_view> names_of(VerificationMode) { return kVerificationModes; }
std::span<const std::string_view> names_of(Judgement) { return kJudgements; }
std::span<const std::string_view> names_of(Audit) { return kAudits; }
std::span<const std::string_view> names_of(CheckOutcome) { return kCheckOutcomes; }
std::span<const std::string_view> names_of(SetStatus) { return kSetStatuses; }
std::span<const std::string_view> names_of(OnFailure) { return kOnFailures; }
std::span<const std::string_view> names_of(AfterFailure) { return kAfterFailures; }

std::string_view to_string(NodeType type) { return name_of(type); }
std::string_view to_string(NodeStatus status) { return name_of(status); }
std::string_view to_string(TaskType type) { return name_of(type); }
std::string_view to_string(TaskStatus status) { return name_of(status); }
std::string_view to_string(Strategy strategy) { return name_of(strategy); }
std::string_view to_string(VerificationMode mode) { return name_of(mode); }
std::string_view to_string(Judgement judgement) { return name_of(judgement); }
std::string_view to_string(SetStatus status) { return name_of(status); }
std::string_view to_string(OnFailure choice) { return name_of(choice); }
std::string_view to_string(AfterFailure choice) { return name_of(choice); }

std::optional<NodeType> parse_node_type(std::string_view text) { return value_of<NodeType>(text); }
std::optional<Strategy> parse_strategy(std::string_view text) { return value_of<Strategy>(text); }

}  // namespace vcp::model
