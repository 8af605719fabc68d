// SPDX-License-Identifier: Apache-2.0
// `vcp receipts verify`: the full check of a saved receipt or an exported folder, without the
// server.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <iostream>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "base/files/files.hpp"
#include "base/json/exact.hpp"
#include "commands/command.hpp"
#include "exported.hpp"
#include "receipts/expectation.hpp"
#include "receipts/expected_limits.hpp"
#include "receipts/folder.hpp"
#include "receipts/trust.hpp"
#include "tasks/run_segments.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

struct VerifyReceiptArguments {
  std::string file;
  TrustArguments trust;
  ExpectationArguments expectation;
  std::string at_least = "unknown";
  bool json = false;
  std::string expected_hash;
  const CLI::App* verb = nullptr;
};

/// The receipts in the `chain` that `vcp receipts get` adds, with their evidence, by task id.
using SavedChain = std::map<std::string, json::Value>;

SavedChain read_saved_chain(const json::Value& saved) {
  SavedChain receipts;
  if (const auto chain = saved.find("chain")) {
    for (const json::Item linked : *chain) {
      receipts.emplace(text_at(linked.value, "receipt.task_id"), linked.value);
    }
  }
  return receipts;
}

log::FetchReceipt links_from_file(const SavedChain& chain) {
  std::map<std::string, std::string> receipts;
  for (const auto& [task, evidence] : chain) receipts.emplace(task, evidence.source());
  return links_among(std::move(receipts));
}

struct RunLength {
  std::size_t segments = 1;  ///< the number of segments that the receipts name
  bool is_whole = false;     ///< whether the receipts reach the first segment
};

/// Counts the segments of a run. Follows only links that the receipt check has verified.
RunLength measure_run(json::Value receipt, const SavedChain& chain) {
  RunLength length;
  while (!text_at(receipt, "previous").empty()) {
    ++length.segments;
    const auto before = chain.find(text_at(receipt, "previous.task_id"));
    const bool is_linked = !text_at(receipt, "previous.receipt_id").empty();
    if (!is_linked || before == chain.end() || length.segments > log::kMaxLinks + 1) return length;
    receipt = before->second.find("receipt").value();
  }
  // In release 0.2.0, later segments do not name a predecessor either, but they always have files.
  length.is_whole =
      integer_at(receipt, "clock_ns") == 0 && (receipt.find("previous") || !receipt.find("files"));
  return length;
}

/// Returns a line for each reason why flags that were given could not be compared.
std::vector<std::string> find_uncompared(const ExpectationArguments& given,
                                         const log::ReceiptReport& report, bool lacks_start) {
  const auto is_open = [&report](const std::string& name) {
    return std::ranges::binary_search(report.not_compared, name);
  };
  std::vector<std::string> lines;
  if (lacks_start) {
    std::string flags = "--segments";
    if (given.task && is_open("task_id")) flags += ", --task";
    if (!given.files.empty()) flags += ", --file";
    if (given.seed) flags += ", --seed";
    if (!given.sources.empty()) flags += ", --source";
    lines.push_back(flags +
                    ": the chain does not reach the run's first segment; `vcp receipts get` "
                    "adds it unless --no-chain is given, or the receipts were deleted or are from "
                    "release 0.2.0");
  } else if (!given.sources.empty() && is_open("sources")) {
    lines.emplace_back("--source: the receipt names no sources, or not all of them");
  }
  if (given.args && is_open("args")) {
    lines.emplace_back(
        "--args: the receipt of a private call has no arguments; give --commitment for the private "
        "ones, and read the public ones in the public signals that `vcp proofs verify` accepts");
  }
  if ((given.input || given.inputs) && is_open("input")) {
    lines.push_back(std::string(given.input ? "--input" : "--inputs") +
                    ": the receipt of a private call has no input; give --commitment instead");
  }
  return lines;
}

/// Checks a verified receipt against the flags that the shared receipt check does not cover.
Result<> check_requirements(const VerifyReceiptArguments& arguments, const json::Value& receipt,
                            const SavedChain& chain, log::ReceiptReport& report) {
  const ExpectationArguments& given = arguments.expectation;
  bool lacks_start = false;
  if (given.segments) {
    const RunLength run = measure_run(receipt, chain);
    const bool wants_next = receipt_wants_next(receipt);
    lacks_start = !run.is_whole;
    if (wants_next || lacks_start || run.segments > *given.segments) {
      std::erase(report.compared, "segments");
    }
    if (wants_next) {
      return fail(Code::invalid,
                  "segments: this segment asked for another one (exit code 75), so it is not the "
                  "run's result; `vcp receipts get` with the run's set id gives that");
    }
    if (run.segments > *given.segments) {
      return fail(Code::invalid, "segments: the run has " +
                                     std::string(lacks_start ? "at least " : "") +
                                     std::to_string(run.segments) + " segments, more than " +
                                     std::to_string(*given.segments));
    }
  } else if (receipt_wants_next(receipt)) {
    std::cerr << "vcp: this is only a segment that asked for another one, not the run's result\n";
  }
  std::string uncompared;
  for (const std::string& line : find_uncompared(given, report, lacks_start)) {
    uncompared += (uncompared.empty() ? "" : "\nvcp: ") + ("cannot compare " + line);
  }
  if (!uncompared.empty()) return fail(Code::invalid, uncompared);
  if (report.weakest.level >= log::parse_assurance(arguments.at_least)) return {};
  return fail(Code::invalid, "the weakest link is below " + arguments.at_least);
}

bool is_saved_receipt(const std::string& path) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return false;
  const std::string text = read_json_file(path, log::kMaxReceiptBytes).value_or("");
  json::Document document;
  const auto object = read(document, text);
  return object && object->find("receipt") && object->find("checkpoint");
}

/// Adds locally available details about the cause of a failed check to its error.
Result<Exit> explain_failed_check(Error error, const ExpectationArguments& given,
                                  const json::Value& receipt) {
  const auto second = std::ranges::find_if(given.argv, is_saved_receipt);
  if (failed_in(error, "argv") && second != given.argv.end()) {
    return usage_error("verify takes one receipt at a time, but " + *second + " is a second one");
  }
  if (failed_in(error, "success_codes") && given.success_codes.empty()) {
    error.message += "\nvcp: add --success-codes only if you submitted the task with these codes";
  }
  if (failed_in(error, "seed") && !given.seed && text_at(receipt, "seed") == "0") {
    error.message += "\nvcp: add --seed 0 if you submitted that, or if `vcp models` chose it";
  }
  if (failed_in(error, "output_files") && given.out) {
    error.message += "\nvcp: " + describe_folder_difference(*given.out, receipt);
  }
  const bool may_expect_one_item =
      failed_in(error, "argv") || failed_in(error, "input") || failed_in(error, "output");
  const auto argv = receipt.find("argv");
  if (may_expect_one_item && argv && argv->size() > 0 &&
      (*argv->begin()).value.as_string() == "--batch") {
    error.message +=
        "\nvcp: this task ran a batch, and its receipt covers all of its items together. With "
        "--per-task 1, `vcp models embed` and `classify` give each file of a folder its own "
        "receipt; `vcp receipts replay` checks any batch";
  }
  const std::string flags = flags_for_unstated_limits(given, receipt);
  if (failed_in(error, "limits") && !flags.empty()) {
    error.message += "\nvcp: --exact expects the default for each limit that you leave out, but ";
    error.message += "the task ran with " + flags;
    error.message +=
        ". Add that only if you submitted it, if a command such as `vcp models` chose it for you, "
        "or if you know it to be this coordinator's default";
  }
  return std::unexpected(std::move(error));
}

/// Says why the limits are reported as not compared although the flags describe some of them.
void explain_uncompared_limits(const ExpectationArguments& given, const json::Value& receipt,
                               const log::ReceiptReport& report) {
  if (!std::ranges::binary_search(report.not_compared, std::string("limits"))) return;
  if (const std::string flags = flags_for_unstated_limits(given, receipt); !flags.empty()) {
    std::cerr << "vcp: the task ran with " << flags
              << ", the default only in release 0.1.0; add that if the task is from then\n";
  } else if (has_memory_of_a_model(given, receipt)) {
    std::cerr << "vcp: the memory limit was not compared, because `vcp models` chooses it; the "
                 "other limits match\n";
  } else if (!given.exact && states_a_limit(given)) {
    std::cerr << "vcp: the limits that you gave match; --exact also compares the others\n";
  }
}

/// Says how the intervals of a verified receipt were checked, in the words of Python and the page.
void print_interval_checks(const json::Value& receipt) {
  const std::optional<json::Value> checks = receipt.find("checkpoints");
  if (!checks) return;
  const json::Value ranges = checks->find("rerun").value();
  std::uint64_t rerun = integer_at(*checks, "rerun_omitted");
  for (const json::Item range : ranges) {
    rerun += integer_at(range.value, "last") - integer_at(range.value, "first") + 1;
  }
  std::cerr << "checkpoints: intervals " << integer_at(*checks, "count") + 1
            << ", run by the coordinator " << rerun << ", nodes " << integer_at(*checks, "nodes")
            << ", owners " << integer_at(*checks, "owners");
  if (!text_at(*checks, "fewest_votes").empty()) {
    std::cerr << ", fewest votes " << integer_at(*checks, "fewest_votes");
  }
  std::cerr << ", disputes " << integer_at(*checks, "disputes") << ", audits "
            << integer_at(*checks, "audits") << '\n';
}

void print_names(std::string_view heading, const std::vector<std::string>& names) {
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
  if (!has_log_key(arguments.trust)) return usage_error("--key is required, or VCP_LOG_KEY");
  VCP_TRY_ASSIGN(const auto policy, read_policy(session, arguments.trust));
  VCP_TRY_ASSIGN(const auto saved, read_json_file(arguments.file, log::kMaxReceiptBytes));
  json::Document document;
  const auto object = read(document, saved);
  if (!object) return fail(Code::invalid, "evidence: " + object.error().message);
  if (!object->is(json::Kind::object)) {
    return fail(Code::invalid,
                "evidence: " + arguments.file + " is not a receipt: it must hold a JSON object");
  }
  const json::Value receipt = object->find("receipt").value_or(*object);
  const SavedChain chain = read_saved_chain(*object);
  VCP_TRY_ASSIGN(const auto expectation, read_expectation(given, receipt));
  auto report = run_receipt_check(saved, policy, expectation, links_from_file(chain));
  if (!report) return explain_failed_check(std::move(report.error()), given, receipt);

  const log::VerifiedReceipt& verified = report->verified;
  const std::string passed = arguments.json ? verified.receipt
                                            : "leaf " + std::to_string(verified.leaf_index) +
                                                  " of the log: " + verified.digest.to_string();
  const Result<> met = check_requirements(arguments, receipt, chain, *report);
  Result<Exit> exit = met ? print(passed + "\n") : std::unexpected(met.error());
  explain_uncompared_limits(given, receipt, *report);
  print_names("matches", report->compared);
  print_names("not compared", report->not_compared);
  print_interval_checks(receipt);
  print_assurance(*report, policy);
  return exit;
}

Result<Exit> verify_exported(Session& session, const VerifyReceiptArguments& arguments) {
  const log::Assurance least = log::parse_assurance(arguments.at_least).value();
  if (least > log::Assurance::unknown && !has_log_key(arguments.trust)) {
    return usage_error("--at-least needs --key, or VCP_LOG_KEY");
  }
  VCP_TRY_ASSIGN(auto folder,
                 check_exported(session, arguments.file, arguments.expected_hash, arguments.trust));
  exports::Report& report = folder.report;
  if (report.weakest.level < least) {
    report.add(exports::Kind::difference, "task " + report.weakest.task_id,
               "the weakest link is below " + arguments.at_least);
  }
  if (!report.logged && !report.is_expected) {
    report.add(
        exports::Kind::gap, arguments.file,
        "anyone can make a folder that agrees with itself: give --key or --expect, or replay it");
  }
  return exports::print_report(report, arguments.json);
}

Result<Exit> verify_receipt_or_folder(Session& session, const VerifyReceiptArguments& arguments) {
  const bool is_folder = arguments.file != "-" && is_folder_or_zip(arguments.file);
  const std::string unsuitable =
      find_unsuitable_option(*arguments.verb, is_folder, {"--at-least", "--json"});
  if (!unsuitable.empty()) return usage_error(unsuitable);
  return is_folder ? verify_exported(session, arguments) : verify_saved_receipt(session, arguments);
}

}  // namespace

void add_receipts_verify(const Group& receipts) {
  const auto arguments = std::make_shared<VerifyReceiptArguments>();
  const auto is_level = [](const std::string& name) {
    return log::parse_assurance(name) ? "" : "is not a verification level";
  };
  CLI::App* verb = receipts.add(
      {"verify", "Verify a receipt offline, against what you asked for and what you received",
       kOffline, "receipt.json --key log.pub --module fit.wasm --output result.json"},
      arguments, verify_receipt_or_folder);
  arguments->verb = verb;
  verb->add_option("FILE", arguments->file,
                   "a receipt from vcp receipts get, or an exported folder")
      ->required();
  begin_options(*verb, "Trust in the log");
  declare_trust(*verb, arguments->trust);
  begin_options(*verb, "Options");
  verb->add_option("--at-least", arguments->at_least,
                   "fail if the weakest link is below this verification level")
      ->option_text("LEVEL")
      ->type_name("{unchecked,quorum,refereed,rechecked,proof}")
      ->check(is_level);
  add_json(*verb, arguments->json, "print the receipt, or the report on a folder");
  declare_expected_hash(*verb, arguments->expected_hash);
  declare_expectation(*verb, arguments->expectation);
}

}  // namespace vcp::cli
