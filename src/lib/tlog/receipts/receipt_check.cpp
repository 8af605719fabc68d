// SPDX-License-Identifier: Apache-2.0
#include "vcp/log/receipt_check.hpp"

#include <algorithm>
#include <initializer_list>
#include <set>
#include <span>
#include <utility>

#include "chain.hpp"
#include "comparisons.hpp"
#include "member.hpp"
#include "method.hpp"
#include "vcp/base/try.hpp"

namespace vcp::log {
namespace {

constexpr std::size_t kMaxQuotedBytes = 300;

/// One of the three JSON objects in an Expectation.
struct Side {
  Member given;
  std::string_view description;
  bool counts = true;  ///< whether a match is reported as compared
};

Result<std::size_t> check_witnesses(std::string_view evidence, const TrustPolicy& policy) {
  VCP_TRY_ASSIGN(const auto object, OwnedObject::parse(std::string(evidence)));
  Result<std::size_t> count =
      count_cosigners(object->root()["checkpoint"].text().value_or(""), policy);
  if (!count || *count >= policy.required_witnesses()) return count;
  return fail(Code::invalid, std::to_string(*count) + " of the " +
                                 std::to_string(policy.required_witnesses()) +
                                 " required witnesses cosigned the checkpoint");
}

std::unexpected<Error> fail_comparison(const Subject& subject, const Side& side) {
  std::string detail = "the receipt differs from what " + std::string(side.description);
  const std::string_view own = subject.receipt[subject.name].source();
  if (!own.empty() && own.size() <= kMaxQuotedBytes) detail += "; it has " + std::string(own);
  return fail_step(subject.name, std::move(detail));
}

/// Returns whether a rule applies although the request omits its member. Whoever names a program
/// and no exit codes expects 0, and a server must not pass off a failure to them as a success.
bool is_implied(const Subject& subject) {
  return subject.name == "success_codes" && subject.receipt[subject.name].exists() &&
         subject.given["module_id"].exists();
}

/// Applies each rule to each side, and adds the names that match to `compared`.
Result<> apply_rules(std::span<const Rule> rules, std::initializer_list<Side> sides,
                     Subject subject, std::vector<std::string>& compared) {
  for (const Rule& rule : rules) {
    subject.name = rule.name;
    for (const Side& side : sides) {
      subject.given = side.given;
      if (!subject.value().exists() && !is_implied(subject)) continue;
      const Comparison found = rule.compare(subject);
      if (found == Comparison::differs) return fail_comparison(subject, side);
      if (found == Comparison::matches && side.counts) compared.emplace_back(rule.name);
    }
  }
  return {};
}

std::vector<std::string> names_not_compared(std::initializer_list<Member> given, Member receipt,
                                            const std::vector<std::string>& compared) {
  std::set<std::string> names;
  for (const std::span<const Rule> rules : {request_rules(), result_rules()}) {
    for (const Rule& rule : rules) {
      if (rule.expected) names.emplace(rule.name);
    }
  }
  for (const char* name : {"commitment", "checkpoints", "success_codes", "running_clock"}) {
    if (receipt[name].exists()) names.emplace(name);
  }
  if (receipt["clock_ns"].exists()) names.emplace("segments");
  if (receipt["reused"].exists()) names.emplace("reuse");
  for (const Member& object : given) {
    for (std::string& name : object.names()) names.insert(std::move(name));
  }
  for (const std::string& name : compared) names.erase(name);
  return {names.begin(), names.end()};
}

/// Compares the receipt with the expectation, and writes the outcome to `report`.
Result<> compare_expectation(const Expectation& expectation, Member receipt, Chain& chain,
                             ReceiptReport& report) {
  const auto asked = OwnedObject::parse(expectation.asked);
  const auto reported = OwnedObject::parse(expectation.reported);
  const auto received = OwnedObject::parse(expectation.received);
  if (!asked || !reported || !received) {
    return fail(Code::malformed, "what was asked, reported and received must be JSON objects");
  }
  const Side request{.given = (*asked)->root(), .description = "was asked"};
  const Side hearsay{
      .given = (*reported)->root(), .description = "the server says was asked", .counts = false};
  const Side result{.given = (*received)->root(), .description = "was received"};
  const Subject subject{.name = {},
                        .given = {},
                        .receipt = receipt,
                        .receipt_id = report.verified.digest,
                        .run = &chain.run};
  Result<> same = apply_rules(request_rules(), {request, hearsay}, subject, report.compared);
  if (same) same = apply_rules(result_rules(), {result}, subject, report.compared);
  VCP_TRY(same);
  report.not_compared =
      names_not_compared({request.given, hearsay.given, result.given}, receipt, report.compared);
  if (request.given["sources"].is(json::Kind::array) &&
      std::ranges::binary_search(report.not_compared, std::string("sources"))) {
    chain.weaken(Assurance::unknown, chain.run.task_ids.front(),
                 "its receipt does not name its sources");
  }
  return {};
}

}  // namespace

Result<std::size_t> count_cosigners(std::string_view checkpoint, const TrustPolicy& policy) {
  VCP_TRY_ASSIGN(const Note note, parse_note(checkpoint));
  VCP_TRY_ASSIGN(const auto cosigners, verify_cosignatures(note, policy.witnesses));
  const auto is_independent = [&policy](const WitnessKey& witness) {
    return std::ranges::find(policy.keys, witness.key, &VerifierKey::key) == policy.keys.end();
  };
  return static_cast<std::size_t>(std::ranges::count_if(cosigners, is_independent));
}

Result<ReceiptReport> check_receipt(std::string_view evidence, const TrustPolicy& policy,
                                    const Expectation& expectation, const FetchReceipt& fetch) {
  Result<VerifiedReceipt> verified = verify_receipt(evidence, policy.keys);
  if (!verified) return fail_step("evidence", std::move(verified.error().message));
  const Result<std::size_t> cosigners = check_witnesses(evidence, policy);
  if (!cosigners) return fail_step("witnesses", cosigners.error().message);
  const Result<ReceiptPtr> receipt = OwnedObject::parse(verified->receipt);
  if (!receipt) return fail_step("receipt", receipt.error().message);
  const Member root = (*receipt)->root();
  if (const Result<> sound = check_consistency(root); !sound) {
    return fail_step("receipt", sound.error().message);
  }
  VCP_TRY_ASSIGN(Chain chain, follow_chain(*receipt, policy, fetch));

  ReceiptReport report{.verified = std::move(*verified), .cosigners = *cosigners};
  VCP_TRY(compare_expectation(expectation, root, chain, report));
  report.weakest = std::move(chain.weakest);
  report.links = chain.links;
  report.bounded = chain.bounded;
  return report;
}

}  // namespace vcp::log
