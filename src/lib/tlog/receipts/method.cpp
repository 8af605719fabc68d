// SPDX-License-Identifier: Apache-2.0
#include "method.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "intervals.hpp"

namespace vcp::log {
namespace {

constexpr std::int64_t kVersionWithOptions = 7;
constexpr std::int64_t kVersionWithRandomFrom = 9;
constexpr std::int64_t kNewestReceiptVersion = 9;

// The defaults of a submission, which are part of the API and so never change.
constexpr std::int64_t kDefaultAgree = 2;
constexpr double kDefaultProbability = 1;
constexpr double kDefaultMaxWrong = 1e-4;

constexpr std::array<std::string_view, 6> kAssuranceNames = {"unknown",  "unchecked", "quorum",
                                                             "refereed", "rechecked", "proof"};
constexpr std::array<std::string_view, 4> kProofSettings = {
    "circuit_id", "bind", "constraints_sha256", "proving_key_sha256"};

Member method_of(Member receipt) {
  const Member verification = receipt["verification"];
  return verification["mode"].is_text("auto") ? verification["plan"] : verification;
}

/// Returns the members on which all accepted results of a rank must agree.
std::array<Member, 3> result_of_answer(Member answer) {
  return {answer["output_sha256"], answer["exit_code"], answer["files_sha256"]};
}

bool answers_support_result(Member receipt) {
  const auto ranks = accepted_answers(receipt);
  const std::int64_t size = receipt["size"].integer().value_or(0);
  if (size < 1 || size != std::ssize(ranks)) return false;
  const std::array<Member, 3> own = {receipt["output"]["sha256"], receipt["exit_code"],
                                     receipt["output_files"]["sha256"]};
  for (const auto& [rank, answers] : ranks) {
    if (rank < 0 || rank >= size) return false;
    const std::array<Member, 3> model = size == 1 ? own : result_of_answer(answers.front());
    for (const Member& answer : answers) {
      if (!answer["status"].is_text("ok") || result_of_answer(answer) != model) return false;
    }
  }
  return true;
}

/// Returns whether the options of version 7 occur in that version and in no earlier one, and only
/// where they may.
bool are_options_consistent(Member receipt) {
  const Member codes = receipt["success_codes"];
  const Member clock = receipt["running_clock"];
  const bool is_segment = receipt["clock_ns"].exists();
  const std::int64_t version = receipt["version"].integer().value_or(0);
  const bool has_options = codes.exists() || clock.exists();
  if (has_options ? version < kVersionWithOptions : version == kVersionWithOptions) return false;
  if (clock.exists() && (!clock.is_true() || is_segment)) return false;
  if (!codes.exists()) return true;
  const auto listed = read_success_codes(codes);
  const std::optional<std::int64_t> code = receipt["exit_code"].integer();
  if (!listed || !code || receipt["size"].integer() != 1) return false;
  if (is_segment && listed->contains(kNextSegmentExitCode)) return false;
  return listed->contains(*code) || (is_segment && code == kNextSegmentExitCode);
}

/// Returns whether `random_from` is in exactly the receipts of its version, and is their only
/// source of randomness. The version already excludes `resumed`.
bool is_randomness_consistent(Member receipt) {
  const Member source = receipt["random_from"];
  if (receipt["version"].integer() != kVersionWithRandomFrom) return !source.exists();
  return source.is(json::Kind::string) && !receipt["seed"].exists() && !receipt["reused"].exists();
}

/// Returns the minimum, over all ranks, of the number of distinct nodes with an accepted result.
std::int64_t fewest_answers(Member receipt) {
  std::optional<std::int64_t> fewest;
  for (const auto& [rank, answers] : accepted_answers(receipt)) {
    std::set<std::string_view> nodes;
    for (const Member& answer : answers) nodes.insert(answer["node_id"].source());
    const std::int64_t votes = std::ssize(nodes);
    fewest = std::min(fewest.value_or(votes), votes);
  }
  return fewest.value_or(0);
}

/// Returns the fewest nodes that agreed on a rank or, with checkpoints, on a part of the run that
/// the coordinator did not run. The answers of such a run cover only its ending.
std::int64_t fewest_votes(Member receipt) {
  if (!has_checkpoints(receipt)) return fewest_answers(receipt);
  const std::int64_t votes = receipt["checkpoints"]["fewest_votes"].integer().value_or(0);
  return is_ending_rerun(receipt) ? votes : std::min(votes, fewest_answers(receipt));
}

/// Returns whether votes decided a dispute, in a task that was not rechecked.
bool has_dispute(Member receipt) {
  if (has_checkpoints(receipt)) return receipt["checkpoints"]["outvoted"].integer() != 0;
  return std::ranges::any_of(receipt["answers"].elements(), [](const Member& answer) {
    return answer["judgement"].is_text("disputed");
  });
}

bool is_as_strict_quorum(Member asked, Member had) {
  const bool referee = asked["referee"].is_true();
  const bool may_adapt = !referee && (!asked["adaptive"].exists() || asked["adaptive"].is_true());
  return had["agree"].integer() >= asked["agree"].integer().value_or(kDefaultAgree) &&
         (may_adapt || !had["adaptive"].is_true()) && (!referee || had["referee"].is_true()) &&
         (!asked["max_replicas"].exists() || asked["max_replicas"] == had["max_replicas"]);
}

bool is_same_proof(Member asked, Member had) {
  return std::ranges::all_of(kProofSettings, [&](std::string_view name) {
    const Member setting = asked[name];
    const bool is_empty = setting.text().value_or("").empty() && setting.elements().empty();
    return is_empty || setting == had[name];
  });
}

bool is_as_strict(Member asked, Member receipt) {
  const Member had = receipt["verification"];
  const Member mode = asked["mode"];
  const bool owners =
      !asked["distinct_owners"].is_true() || method_of(receipt)["distinct_owners"].is_true();
  if (mode.is_text("quorum")) return owners && is_as_strict_quorum(asked, had);
  if (mode.is_text("recheck")) {
    return had["probability"].number() >=
           asked["probability"].number().value_or(kDefaultProbability);
  }
  if (mode.is_text("auto")) {
    const std::optional<double> risk = had["max_wrong"].number();
    return owners && risk && *risk <= asked["max_wrong"].number().value_or(kDefaultMaxWrong);
  }
  return !mode.is_text("proof") || is_same_proof(asked, had);
}

bool was_carried_out(Member receipt) {
  const Member method = method_of(receipt);
  if (method["rechecked"].is_true() || has_several_plans(receipt)) return true;
  if (method["mode"].is_text("recheck")) return method["probability"].number() != 1.0;
  if (!method["mode"].is_text("quorum")) return true;
  if (method["referee"].is_true() && has_dispute(receipt)) return false;
  if (method["adaptive"].is_true() && method["accepted_adaptively"].is_true()) return true;
  const std::optional<std::int64_t> agree = method["agree"].integer();
  return agree && fewest_votes(receipt) >= *agree;
}

}  // namespace

std::string_view to_string(Assurance level) {
  return kAssuranceNames.at(std::to_underlying(level));
}

std::optional<Assurance> parse_assurance(std::string_view name) {
  const auto* const found = std::ranges::find(kAssuranceNames, name);
  if (found == kAssuranceNames.end()) return std::nullopt;
  return static_cast<Assurance>(found - kAssuranceNames.begin());
}

std::map<std::int64_t, std::vector<Member>> accepted_answers(Member receipt) {
  std::map<std::int64_t, std::vector<Member>> ranks;
  for (const Member& answer : receipt["answers"].elements()) {
    if (!answer["judgement"].is_text("accepted")) continue;
    ranks[answer["rank"].integer().value_or(-1)].push_back(answer);
  }
  return ranks;
}

std::optional<std::set<std::int64_t>> read_success_codes(Member list) {
  if (list.exists() && !list.is_null() && !list.is(json::Kind::array)) return std::nullopt;
  std::set<std::int64_t> codes = {0};
  for (const Member& element : list.elements()) {
    const std::optional<std::int64_t> code = element.integer();
    if (!code || *code < 0) return std::nullopt;
    codes.insert(*code);
  }
  return codes;
}

Result<> check_consistency(Member receipt) {
  const std::int64_t version = receipt["version"].integer().value_or(0);
  if (version < 1 || version > kNewestReceiptVersion) {
    return fail(Code::invalid, "its version is not known to this release");
  }
  if (receipt["commitment"].exists() && !receipt["verification"]["mode"].is_text("proof")) {
    return fail(Code::invalid, "it has a commitment, but no proof");
  }
  if (!are_intervals_consistent(receipt, method_of(receipt)["rechecked"].is_true())) {
    return fail(Code::invalid, "what it says about checkpoints is inconsistent");
  }
  if (!are_options_consistent(receipt)) {
    return fail(Code::invalid, "what it says about success_codes or running_clock is inconsistent");
  }
  if (!is_randomness_consistent(receipt)) {
    return fail(Code::invalid, "what it says about random_from is inconsistent");
  }
  if (receipt["task_type"].is_text("federated_learning") || answers_support_result(receipt)) {
    return {};
  }
  return fail(Code::invalid, "its accepted answers do not support its result");
}

Assurance level_of(Member receipt) {
  using enum Assurance;
  const Member method = method_of(receipt);
  if (method["unsafe_development_key"].is_true()) return unchecked;
  if (receipt["verification"]["mode"].is_text("proof")) return proof;
  if (method["rechecked"].is_true()) return rechecked;
  if (!method["mode"].is_text("quorum")) return unchecked;
  if (method["accepted_adaptively"].is_true() || fewest_votes(receipt) < 2) return unchecked;
  if (has_several_plans(receipt)) return quorum;
  return method["referee"].is_true() && !has_dispute(receipt) ? refereed : quorum;
}

bool is_verified_as_asked(Member asked, Member receipt) {
  return asked["mode"].exists() && asked["mode"] == receipt["verification"]["mode"] &&
         is_as_strict(asked, receipt) && was_carried_out(receipt);
}

}  // namespace vcp::log
