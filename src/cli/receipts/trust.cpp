// SPDX-License-Identifier: Apache-2.0
#include "trust.hpp"

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <set>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

#include "base/files/files.hpp"
#include "base/json/exact.hpp"
#include "base/output/warning.hpp"
#include "changed_key.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

constexpr std::size_t kMaxLogKeyBytes = std::size_t{64} << 10;
constexpr std::chrono::milliseconds kWitnessPollInterval{250};

constexpr const char* kLogKeyVariable = "VCP_LOG_KEY";

template <class Key>
using ParseKeys = Result<std::vector<Key>> (*)(std::string_view);

template <class Key>
Result<std::vector<Key>> parse_public_keys(std::string_view bytes, ParseKeys<Key> parse) {
  std::string converted;
  const std::string_view text = as_utf8(bytes, converted);
  if (!text.contains("PRIVATE+KEY+")) return parse(text);
  return fail(Code::invalid,
              "this is a secret key, which must stay on the server: use the verifier key, which "
              "vcpd prints when it starts");
}

/// Parses the value of `flag`, which is a key or a file with keys.
template <class Key>
Result<std::vector<Key>> read_keys_option(std::string_view flag, const std::string& value,
                                          ParseKeys<Key> parse) {
  Result<std::vector<Key>> keys = parse_public_keys(value, parse);
  if (keys) return keys;
  std::error_code ignored;
  std::string where = std::string(flag) + ": ";
  if (value == "-" || std::filesystem::exists(value, ignored)) {
    VCP_TRY_ASSIGN(const auto text, read_file(value, kMaxLogKeyBytes));
    keys = parse_public_keys(text, parse);
    where += value + ": ";
  } else if (keys.error().code == Code::malformed) {
    // Every key has a plus sign. A damaged one may be long or secret, so it is not repeated.
    if (!value.contains('+')) where += "'" + terminal::strip_controls(value) + "' is ";
    where += "neither a file nor a key: ";
  }
  if (!keys) keys.error().message.insert(0, where);
  return keys;
}

std::optional<std::string> log_key_variable() {
  const char* const value = std::getenv(kLogKeyVariable);
  return value == nullptr ? std::nullopt : std::optional<std::string>(value);
}

Result<std::vector<log::VerifierKey>> read_log_keys(Session& session, const std::string& key,
                                                    bool quiet) {
  if (!key.empty()) return read_keys_option("--key", key, log::parse_verifier_keys);
  if (const auto variable = log_key_variable()) {
    if (variable->empty()) {
      return fail(Code::invalid, "VCP_LOG_KEY is empty: set it to the log's key, or unset it");
    }
    return read_keys_option(kLogKeyVariable, *variable, log::parse_verifier_keys);
  }
  VCP_TRY_ASSIGN(const auto text, session.get_at_root("/log/key"));
  if (!quiet) {
    std::cerr << "vcp: no --key given: trusting the key that the server names\n"
              << terminal::escape_controls(text);
  }
  return log::parse_verifier_keys(text);
}

std::string receipt_target(const std::string& task) {
  return "/tasks/" + client::percent_encode(task) + "/receipt";
}

Result<std::string> checkpoint_in(const std::string& evidence) {
  json::Document document;
  VCP_TRY_ASSIGN(const auto object, read(document, evidence));
  return text_at(object, "checkpoint");
}

/// Lists the witnesses that have not cosigned a checkpoint with any of their keys.
std::string name_missing_witnesses(const std::string& checkpoint, const log::TrustPolicy& policy) {
  std::set<std::string> missing;
  for (const log::WitnessKey& witness : policy.witnesses) missing.insert(witness.name);
  for (const log::WitnessKey& witness : policy.witnesses) {
    const log::TrustPolicy alone{.keys = policy.keys, .witnesses = {witness}};
    if (log::count_cosigners(checkpoint, alone).value_or(0) > 0) missing.erase(witness.name);
  }
  return missing.empty() ? "" : "; missing: " + list_names({missing.begin(), missing.end()});
}

}  // namespace

bool has_log_key(const TrustArguments& arguments) {
  return !arguments.key.empty() || log_key_variable().has_value();
}

void declare_trust(CLI::App& verb, TrustArguments& arguments) {
  // An empty shell variable must not silently fall back to the server's own key.
  const auto not_empty = [](const std::string& key) { return key.empty() ? "is empty" : ""; };
  verb.add_option("--key", arguments.key,
                  "the log's verifier key, or a file with such keys (default: VCP_LOG_KEY)")
      ->type_name("KEYS")
      ->check(not_empty);
  CLI::Option* const witness =
      verb.add_option("--witness", arguments.witnesses,
                      "a witness's verifier key, or a file with such keys; can be repeated")
          ->type_name("KEY")
          ->allow_extra_args(false);
  verb.add_option("--witnesses", arguments.required,
                  "how many of the witnesses must have cosigned (default: all)")
      ->type_name("K")
      ->check(CLI::Range(std::size_t{1}, log::kMaxNoteSignatures))
      ->needs(witness);
}

void declare_witness_wait(CLI::App& verb, TrustArguments& arguments) {
  verb.add_option("--wait", arguments.wait_sec, "seconds to wait for the witnesses")
      ->check(CLI::Range(0, 86'400))
      ->capture_default_str();
}

Result<log::TrustPolicy> read_policy(Session& session, const TrustArguments& arguments,
                                     bool quiet) {
  log::TrustPolicy policy{.keys = {}, .required = arguments.required};
  for (const std::string& witness : arguments.witnesses) {
    VCP_TRY_ASSIGN(const auto keys,
                   read_keys_option("--witness", witness, log::parse_witness_keys));
    policy.witnesses.insert(policy.witnesses.end(), keys.begin(), keys.end());
  }
  const std::size_t listed = log::count_witnesses(policy.witnesses);
  if (policy.required_witnesses() > listed) {
    return fail(Code::invalid, "--witnesses: " + std::to_string(policy.required_witnesses()) +
                                   " are required, but --witness names only " +
                                   std::to_string(listed) + " distinct ones");
  }
  VCP_TRY_ASSIGN(auto keys, read_log_keys(session, arguments.key, quiet));
  policy.keys = std::move(keys);
  return policy;
}

Result<std::string> find_witness_shortfall(const std::string& checkpoint,
                                           const log::TrustPolicy& policy) {
  VCP_TRY_ASSIGN(const auto count, log::count_cosigners(checkpoint, policy));
  if (count >= policy.required_witnesses()) return std::string();
  return std::to_string(count) + " of the " + std::to_string(policy.required_witnesses()) +
         " required" + name_missing_witnesses(checkpoint, policy);
}

Result<> await_witnesses(const TrustArguments& arguments,
                         const std::function<Result<std::string>()>& find_shortfall) {
  using Steady = std::chrono::steady_clock;
  const Steady::time_point deadline = Steady::now() + std::chrono::seconds(arguments.wait_sec);
  while (true) {
    VCP_TRY_ASSIGN(const std::string shortfall, find_shortfall());
    if (shortfall.empty()) return {};
    if (Steady::now() >= deadline) {
      return fail(Code::timed_out, "too few witnesses cosigned the checkpoint within " +
                                       std::to_string(arguments.wait_sec) + " s: " + shortfall);
    }
    std::this_thread::sleep_for(kWitnessPollInterval);
  }
}

Result<std::string> fetch_evidence(Session& session, const std::string& target,
                                   const TrustArguments& arguments,
                                   const log::TrustPolicy& policy) {
  std::string evidence;
  const Result<> cosigned = await_witnesses(arguments, [&]() -> Result<std::string> {
    VCP_TRY_ASSIGN(auto response, session.get(target + "?witnessed=true"));
    evidence = std::move(response);
    if (policy.witnesses.empty()) return std::string();
    VCP_TRY_ASSIGN(const auto checkpoint, checkpoint_in(evidence));
    return find_witness_shortfall(checkpoint, policy);
  });
  VCP_TRY(cosigned);
  return evidence;
}

Result<std::string> fetch_receipt(Session& session, const std::string& task,
                                  const TrustArguments& arguments, const log::TrustPolicy& policy) {
  return fetch_evidence(session, receipt_target(task), arguments, policy);
}

log::FetchReceipt links_from_server(Session& session) {
  return [&session](const std::string& task) -> Result<std::optional<std::string>> {
    auto evidence = session.get(receipt_target(task));
    if (evidence) return std::move(*evidence);
    const Code code = evidence.error().code;
    if (code == Code::not_found || code == Code::conflict) return std::nullopt;
    return std::unexpected(std::move(evidence.error()));
  };
}

log::FetchReceipt links_among(std::map<std::string, std::string> receipts) {
  return [receipts =
              std::move(receipts)](const std::string& task) -> Result<std::optional<std::string>> {
    const auto found = receipts.find(task);
    if (found == receipts.end()) return std::nullopt;
    return found->second;
  };
}

log::Expectation expect_task(const std::string& task) {
  return {.asked = R"({"task_id":)" + json::quote(canonical_task_id(task)) + "}"};
}

std::string canonical_task_id(const std::string& typed) {
  const std::optional<TaskId> id = TaskId::parse(typed);
  return id ? id->to_string() : typed;
}

bool failed_in(const Error& error, std::string_view step) {
  return !error.fields.empty() && error.fields.front().pointer == json::pointer("", step);
}

std::string explain_signer_of(const std::string& evidence, const log::TrustPolicy& policy) {
  const auto signer = find_unknown_signer(checkpoint_in(evidence).value_or(""), policy.keys);
  return signer ? explain_signer(*signer) : "";
}

Result<log::ReceiptReport> run_receipt_check(const std::string& evidence,
                                             const log::TrustPolicy& policy,
                                             const log::Expectation& expectation,
                                             const log::FetchReceipt& fetch) {
  Result<log::ReceiptReport> report = log::check_receipt(evidence, policy, expectation, fetch);
  if (report) return report;
  std::string& message = report.error().message;
  if (failed_in(report.error(), "witnesses")) {
    message += name_missing_witnesses(checkpoint_in(evidence).value_or(""), policy);
  }
  message += explain_signer_of(evidence, policy);
  message = terminal::strip_controls(std::move(message));
  return report;
}

void warn_if_forgeable(std::string_view receipt) {
  json::Document document;
  const auto object = read(document, receipt);
  if (object && text_at(*object, "verification.unsafe_development_key") == "true") {
    warn_of_development_key();
  }
}

void print_assurance(const log::ReceiptReport& report, const log::TrustPolicy& policy) {
  if (!policy.witnesses.empty()) {
    std::cerr << "cosigned by " << report.cosigners << " of "
              << log::count_witnesses(policy.witnesses) << " witnesses\n";
  }
  if (report.bounded) {
    std::cerr << "the chain is longer than the " << report.links << " receipts that are followed\n";
  }
  warn_if_forgeable(report.verified.receipt);
  const log::WeakestLink& weakest = report.weakest;
  std::cerr << "weakest link: " << log::to_string(weakest.level) << ", task "
            << terminal::strip_controls(weakest.task_id) << (weakest.reason.empty() ? "" : ": ")
            << weakest.reason << '\n';
}

}  // namespace vcp::cli
