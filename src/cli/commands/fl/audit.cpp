// SPDX-License-Identifier: Apache-2.0
// Implements `vcp fl audit`.
#include "vcp/rounds/audit.hpp"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <set>
#include <thread>

#include "base/files/temporary_folder.hpp"
#include "base/json/exact.hpp"
#include "commands/command.hpp"
#include "fl.hpp"
#include "receipts/trust.hpp"
#include "vcp/base/system/file_hash.hpp"
#include "vcp/base/try.hpp"
#include "vcp/log/receipt.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

namespace {

constexpr const char* kReceiptsOnlyAdvice = "; --receipts-only checks everything else";

struct AuditArguments : CommonArguments {
  std::optional<std::uint64_t> round;
  std::string model;
  bool receipts_only = false;
  TrustArguments trust;
};

/// Checks consecutive rounds of one job.
class RoundAuditor {
 public:
  RoundAuditor(Session& session, const AuditArguments& arguments, log::TrustPolicy policy)
      : session_(session), arguments_(arguments), policy_(std::move(policy)) {}

  /// Checks the round, and prints a line about it.
  Result<Exit> check(std::uint64_t round) {
    VCP_TRY_ASSIGN(rounds::Receipt receipt, logged_receipt(round));
    std::string lines;
    if (!last_ || last_->rule != receipt.rule) {
      lines = "rule: " + terminal::strip_controls(receipt.rule) + "\n";
    }
    if (!last_ && receipt.previous) {
      VCP_TRY_ASSIGN(last_, logged_receipt(round - 1));
    }
    if (last_) VCP_TRY(rounds::check_continues(*last_, receipt));
    if (!arguments_.receipts_only) VCP_TRY(recompute(receipt));
    const std::size_t count = receipt.updates.size();
    last_ = std::move(receipt);
    return print(lines + "round " + std::to_string(round) + ": " + std::to_string(count) +
                 (count == 1 ? " update" : " updates") + ", in the log, " +
                 (arguments_.receipts_only ? "not recomputed\n" : "recomputed to the bit\n"));
  }

  /// Compares the user's model with the last round's, and prints what the sites can compare.
  [[nodiscard]] Result<Exit> conclude() const {
    if (!arguments_.model.empty()) {
      VCP_TRY_ASSIGN(const Digest own, hash_file(arguments_.model));
      if (own != last_->after.model) {
        return fail(Code::corrupt, arguments_.model + " is not the model that round " +
                                       std::to_string(last_->round) + " produced");
      }
    }
    std::string lines;
    if (!last_->privacy.empty()) {
      lines += "privacy: " + terminal::strip_controls(last_->privacy) + "\n";
    }
    if (!last_->record_privacy.empty()) {
      lines += "privacy for each record, which the sites claim and no audit can check: " +
               terminal::strip_controls(last_->record_privacy) + "\n";
    }
    if (last_->charter) lines += "charter: " + last_->charter->to_string() + "\n";
    return print(lines + "model: " + last_->after.model.to_string() +
                 "\nreceipt: " + sha256(rounds::render(*last_)).to_string() + "\n");
  }

 private:
  [[nodiscard]] std::string round_path(std::uint64_t round) const {
    return fl_job_path(arguments_.id) + "/rounds/" + std::to_string(round);
  }

  Result<rounds::Receipt> logged_receipt(std::uint64_t round) {
    VCP_TRY_ASSIGN(const auto evidence, fetch_evidence(session_, round_path(round) + "/receipt",
                                                       arguments_.trust, policy_));
    Result<log::VerifiedReceipt> verified = log::verify_receipt(evidence, policy_.keys);
    if (!verified) verified.error().message += explain_signer_of(evidence, policy_);
    VCP_TRY(verified);
    VCP_TRY_ASSIGN(auto receipt, rounds::parse_receipt(verified->receipt));
    if (receipt.job != FlJobId::parse(arguments_.id) || receipt.round != round) {
      return fail(Code::corrupt, "the receipt is for a different job or round");
    }
    return receipt;
  }

  Result<> recompute(const rounds::Receipt& receipt) {
    if (receipt.has_secret_noise()) {
      return fail(Code::conflict,
                  std::string("the coordinator added noise, which must stay secret, so the round "
                              "cannot be recomputed") +
                      kReceiptsOnlyAdvice);
    }
    const std::string path = round_path(receipt.round);
    auto text = session_.get(path + "/opening");
    if (!text) text.error().message += kReceiptsOnlyAdvice;
    VCP_TRY(text);
    VCP_TRY_ASSIGN(const auto opening, rounds::parse_opening(*text));
    VCP_TRY(check_stale_models(receipt, opening));
    return with_temporary_folder("vcp-audit", [&](const std::filesystem::path& folder) {
      const auto fetch_file = [&](const Digest& digest) { return download(path, digest, folder); };
      return rounds::recompute(receipt, opening, fetch_file, folder,
                               fl::on_threads(std::max(1U, std::thread::hardware_concurrency())));
    });
  }

  /// Checks that updates for earlier rounds were trained from the models of those rounds.
  Result<> check_stale_models(const rounds::Receipt& receipt, const rounds::Opening& opening) {
    std::set<std::pair<std::uint64_t, Digest>> models;
    for (const rounds::CountedUpdate& update : opening.updates) {
      if (update.round < receipt.round) models.emplace(update.round, update.model);
    }
    for (const auto& [round, digest] : models) {
      VCP_TRY_ASSIGN(const auto earlier, logged_receipt(round));
      if (earlier.before.model != digest) {
        return fail(Code::corrupt,
                    "a client was given a different model in round " + std::to_string(round));
      }
    }
    return {};
  }

  Result<std::filesystem::path> download(const std::string& round, const Digest& digest,
                                         const std::filesystem::path& folder) {
    std::filesystem::path file = folder / digest.hex();
    if (std::error_code ignored; std::filesystem::exists(file, ignored)) return file;
    VCP_TRY(save(session_, round + "/files/" + digest.to_string(), file));
    VCP_TRY_ASSIGN(const Digest received, hash_file(file));
    if (received == digest) return file;
    return fail(Code::corrupt, "the server sent other bytes for " + digest.to_string());
  }

  Session& session_;
  const AuditArguments& arguments_;
  log::TrustPolicy policy_;
  std::optional<rounds::Receipt> last_;
};

Result<Exit> audit_job(Session& session, const AuditArguments& arguments) {
  VCP_TRY_ASSIGN(const auto text, session.get(fl_job_path(arguments.id)));
  json::Document document;
  VCP_TRY_ASSIGN(const auto job, read(document, text));
  const std::uint64_t first = arguments.round.value_or(integer_at(job, "first_receipt_round"));
  const std::uint64_t end = arguments.round ? first + 1 : integer_at(job, "round");
  if (first == 0 || first >= end) {
    return fail(Code::conflict, "the job has no closed round with a receipt");
  }
  if (!arguments.round && first > 1) {
    VCP_TRY(print("not checked: the rounds before " + std::to_string(first) +
                  ", for which the server has no receipts\n"));
  }
  VCP_TRY_ASSIGN(auto policy, read_policy(session, arguments.trust));
  RoundAuditor auditor(session, arguments, std::move(policy));
  for (std::uint64_t round = first; round < end; ++round) {
    Result<Exit> checked = auditor.check(round);
    if (!checked) checked.error().message.insert(0, "round " + std::to_string(round) + ": ");
    VCP_TRY(checked);
  }
  return auditor.conclude();
}

}  // namespace

void add_fl_audit(const Group& jobs) {
  auto arguments = std::make_shared<AuditArguments>();
  CLI::App* verb = jobs.add({"audit", "Check the receipts of a job's rounds, and recompute them",
                             kId, "--key log.pub --model final.safetensors"},
                            arguments, audit_job);
  verb->add_option("--round", arguments->round, "check only this round (default: all)")
      ->check(CLI::Range(1, 100'000));
  add_path(*verb, "--model", arguments->model,
           "a file that must be the model that the last checked round produced");
  verb->add_flag("--receipts-only", arguments->receipts_only,
                 "do not recompute, which needs a job with keep_updates");
  begin_options(*verb, "Trust in the log");
  declare_trust(*verb, arguments->trust);
  declare_witness_wait(*verb, arguments->trust);
}

}  // namespace vcp::cli
