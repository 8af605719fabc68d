// SPDX-License-Identifier: Apache-2.0
// `vcp receipts verify`: the full check of a saved receipt, without the server.
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/fields.hpp"
#include "cli/files.hpp"
#include "cli/print.hpp"
#include "cli/receipts.hpp"
#include "cli/receipts_expectation.hpp"
#include "cli/receipts_trust.hpp"

namespace vcp::cli {

namespace {

struct VerifyReceiptArguments {
  std::string file;
  TrustArguments trust;
  ExpectationArguments expectation;
  std::string at_least = "unknown";
  bool json = false;
};

/// Returns a function that finds linked receipts in the `chain` that `vcp receipts get` adds.
log::FetchReceipt links_from_file(const std::string& saved) {
  std::map<std::string, std::string> receipts;
  json::Document document;
  const auto object = read(document, saved);
  if (const auto chain = object ? object->find("chain") : std::nullopt) {
    for (const json::Item linked : *chain) {
      receipts.emplace(text_at(linked.value, "receipt.task_id"), linked.value.source());
    }
  }
  return [receipts =
              std::move(receipts)](const std::string& task) -> Result<std::optional<std::string>> {
    const auto found = receipts.find(task);
    if (found == receipts.end()) return std::nullopt;
    return found->second;
  };
}

void tell_names(std::string_view heading, const std::vector<std::string>& names) {
  if (names.empty()) return;
  std::cerr << heading;
  for (const std::string& name : names) std::cerr << (name == names.front() ? ": " : ", ") << name;
  std::cerr << '\n';
}

Result<Exit> verify_saved_receipt(Session& session, const VerifyReceiptArguments& arguments) {
  const ExpectationArguments& given = arguments.expectation;
  if (int{arguments.file == "-"} + int{given.input == "-"} + int{given.output == "-"} > 1) {
    return usage_error("only one of the receipt, --input and --output can be standard input");
  }
  const auto policy = read_policy(session, arguments.trust);
  if (!policy) return std::unexpected(policy.error());
  const auto saved = read_json_file(arguments.file, log::kMaxReceiptBytes);
  if (!saved) return std::unexpected(saved.error());
  const auto expectation = read_expectation(given);
  if (!expectation) return std::unexpected(expectation.error());
  const auto report = run_receipt_check(*saved, *policy, *expectation, links_from_file(*saved));
  if (!report) return std::unexpected(report.error());

  const log::VerifiedReceipt& verified = report->verified;
  const bool is_enough = report->weakest.level >= log::parse_assurance(arguments.at_least);
  Result<Exit> exit = fail(Code::invalid, "the weakest link is below " + arguments.at_least);
  if (is_enough) {
    exit = print(arguments.json ? verified.receipt + "\n"
                                : "leaf " + std::to_string(verified.leaf_index) +
                                      " of the log: " + verified.digest.to_string() + "\n");
  }
  tell_names("matches", report->compared);
  tell_names("not compared", report->not_compared);
  tell_assurance(*report, *policy);
  return exit;
}

}  // namespace

void add_receipts_verify(CLI::App& group, Commands& commands) {
  const auto arguments = std::make_shared<VerifyReceiptArguments>();
  const auto is_level = [](const std::string& name) {
    return log::parse_assurance(name) ? "" : "is not a level of verification";
  };
  CLI::App* const verb = group.add_subcommand(
      "verify", "Verify a receipt offline, against what you asked for and what you received");
  verb->add_option("FILE", arguments->file, "a receipt from vcp receipts get")->required();
  declare_trust(*verb, arguments->trust)->required();
  verb->add_option("--at-least", arguments->at_least, "fail if the weakest link is below this")
      ->type_name("{unchecked,quorum,refereed,rechecked,proof}")
      ->check(is_level);
  verb->add_flag("--json", arguments->json, "print the receipt");
  declare_expectation(*verb, arguments->expectation);
  commands.push_back(
      {verb, [arguments](Session& session) { return verify_saved_receipt(session, *arguments); }});
}

}  // namespace vcp::cli
