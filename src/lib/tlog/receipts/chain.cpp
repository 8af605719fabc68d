// SPDX-License-Identifier: Apache-2.0
#include "chain.hpp"

#include <algorithm>
#include <array>
#include <compare>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <utility>

#include "method.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/try.hpp"
#include "vcp/log/receipt_rules.hpp"

namespace vcp::log {
namespace {

constexpr std::uint64_t kSeedMask = (std::uint64_t{1} << 53) - 1;
constexpr std::array<std::string_view, 10> kSameInSegments = {
    "owner", "module_id", "function", "args", "argv",
    "env",   "input",     "limits",   "size", "success_codes"};

struct Link {
  std::string task_id;
  std::optional<std::string> receipt_id;

  friend auto operator<=>(const Link&, const Link&) = default;
};

Result<Link> read_link(Member link) {
  std::optional<std::string> task_id = link["task_id"].text();
  std::optional<std::string> receipt_id = link["receipt_id"].text();
  if (!task_id || (!receipt_id && !link["receipt_id"].is_null())) {
    return fail_step("chain", "a link is malformed");
  }
  return Link{.task_id = std::move(*task_id), .receipt_id = std::move(receipt_id)};
}

std::string task_id_of(Member receipt) { return receipt["task_id"].text().value_or(""); }

/// Returns whether the receipt starts a run. In release 0.2.0, later segments name no predecessor
/// and their clock may still be 0, but they always have files.
bool is_first_segment(Member receipt) {
  if (!receipt["clock_ns"].exists()) return true;
  return receipt["clock_ns"].integer() == 0 &&
         (receipt["previous"].is_null() || !receipt["files"].exists());
}

bool continues(Member after, Member before) {
  const std::optional<std::int64_t> clock = before["clock_ns"].integer();
  const std::uint64_t seed = read_u64(sha256(before["seed"].source()).view()) & kSeedMask;
  return before["exit_code"].integer() == kNextSegmentExitCode && clock &&
         *clock <= after["clock_ns"].integer() &&
         after["seed"].integer() == static_cast<std::int64_t>(seed) &&
         std::ranges::all_of(kSameInSegments,
                             [&](std::string_view name) { return before[name] == after[name]; });
}

Result<ReceiptPtr> open_linked(std::string_view evidence, const Link& link,
                               const TrustPolicy& policy) {
  VCP_TRY_ASSIGN(VerifiedReceipt verified, verify_receipt(evidence, policy.keys));
  Result<ReceiptPtr> receipt = OwnedObject::parse(std::move(verified.receipt));
  VCP_TRY(receipt);
  const Member root = (*receipt)->root();
  if (verified.digest.to_string() != link.receipt_id || task_id_of(root) != link.task_id) {
    return fail(Code::invalid, "it is not the linked one");
  }
  VCP_TRY(check_consistency(root));
  return receipt;
}

class ChainWalk {
 public:
  ChainWalk(const TrustPolicy& policy, const FetchReceipt& fetch)
      : policy_(policy), fetch_(fetch) {}

  Result<Chain> from(ReceiptPtr head) {
    chain_.weakest.task_id = task_id_of(head->root());
    Result<Run> run = follow_run(std::move(head));
    VCP_TRY(run);
    chain_.run = std::move(*run);
    for (; !sources_.empty(); sources_.pop_front()) {
      VCP_TRY_ASSIGN(ReceiptPtr source, follow(sources_.front()));
      run = follow_run(std::move(source));
      VCP_TRY(run);
    }
    return std::move(chain_);
  }

 private:
  /// Walks back from a receipt, which may be null, to the first segment.
  Result<Run> follow_run(ReceiptPtr receipt) {
    Run run;
    while (receipt) {
      const Member root = receipt->root();
      run.task_ids.push_back(task_id_of(root));
      chain_.weaken(level_of(root), task_id_of(root));
      VCP_TRY(add_sources(root));
      if (!root["previous"].exists() || root["previous"].is_null()) break;
      VCP_TRY_ASSIGN(ReceiptPtr before, follow_previous(root));
      receipt = std::move(before);
    }
    if (receipt && is_first_segment(receipt->root())) {
      run.first = std::move(receipt);
    } else if (receipt) {
      chain_.weaken(Assurance::unknown, run.task_ids.back(), "it names no earlier segment");
    }
    return run;
  }

  Result<ReceiptPtr> follow_previous(Member segment) {
    VCP_TRY_ASSIGN(const Link link, read_link(segment["previous"]));
    Result<ReceiptPtr> before = follow(link);
    if (!before || !*before || continues(segment, (*before)->root())) return before;
    return fail_step("chain",
                     "segment " + task_id_of(segment) + " does not continue " + link.task_id);
  }

  Result<> add_sources(Member receipt) {
    const Member sources = receipt["sources"];
    if (sources.exists() && !sources.is(json::Kind::array)) {
      return fail_step("chain", "the sources are not a list");
    }
    if (receipt["sources_omitted"].exists() && receipt["sources_omitted"].integer() != 0) {
      chain_.weaken(Assurance::unknown, task_id_of(receipt), "its receipt omits some sources");
    }
    for (const Member& source : sources.elements()) {
      VCP_TRY_ASSIGN(Link link, read_link(source));
      if (!link.receipt_id) {
        chain_.weaken(Assurance::unknown, link.task_id, "it has no receipt");
      } else if (seen_.size() <= policy_.max_links && seen_.insert(link).second) {
        // Queuing one source beyond the limit is enough to detect that the limit is exceeded.
        sources_.push_back(std::move(link));
      }
    }
    return {};
  }

  /// Fetches and verifies the linked receipt. Returns null if it is unavailable.
  Result<ReceiptPtr> follow(const Link& link) {
    if (!link.receipt_id) return give_up(link, "it has no receipt");
    if (chain_.links == policy_.max_links) {
      chain_.bounded = true;
      return give_up(link, "the check ended before it");
    }
    ++chain_.links;
    VCP_TRY_ASSIGN(const std::optional<std::string> evidence, fetch_(link.task_id));
    if (!evidence) return give_up(link, "its receipt is not available");
    Result<ReceiptPtr> receipt = open_linked(*evidence, link, policy_);
    if (receipt) return receipt;
    return fail_step("chain",
                     "the receipt of task " + link.task_id + ": " + receipt.error().message);
  }

  ReceiptPtr give_up(const Link& link, std::string_view reason) {
    chain_.weaken(Assurance::unknown, link.task_id, reason);
    return nullptr;
  }

  const TrustPolicy& policy_;
  const FetchReceipt& fetch_;
  Chain chain_;
  std::set<Link> seen_;
  std::deque<Link> sources_;
};

}  // namespace

void Chain::weaken(Assurance level, std::string task_id, std::string_view reason) {
  if (level >= weakest.level) return;
  weakest = {.level = level, .task_id = std::move(task_id), .reason = std::string(reason)};
}

Result<Chain> follow_chain(ReceiptPtr head, const TrustPolicy& policy, const FetchReceipt& fetch) {
  return ChainWalk(policy, fetch).from(std::move(head));
}

Result<Assurance> check_stated_level(json::Value receipt) {
  VCP_TRY(check_consistency(Member(receipt)));
  return level_of(Member(receipt));
}

bool begins_run(json::Value receipt) { return is_first_segment(Member(receipt)); }

bool wants_next_segment(json::Value receipt) {
  return receipt.find("clock_ns") && Member(receipt)["exit_code"].integer() == kNextSegmentExitCode;
}

bool continues_run(json::Value after, json::Value before) {
  return continues(Member(after), Member(before));
}

}  // namespace vcp::log
