// SPDX-License-Identifier: Apache-2.0
// The `vcp receipts` group and its `get` subcommand.
#include <cstddef>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "base/json/exact.hpp"
#include "commands/command.hpp"
#include "receipts/trust.hpp"
#include "tasks/run_segments.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

struct GetReceiptArguments : CommonArguments {
  TrustArguments trust;
  bool no_chain = false;
};

/// Returns a callback that fetches linked receipts from the server and appends them to `chain`, for
/// offline verification. Omits receipts that would make the file too large to verify.
log::FetchReceipt recording_links(Session& session, std::size_t evidence_bytes,
                                  std::vector<std::string>& chain) {
  constexpr std::size_t kPunctuationBytes = 64;
  return [&session, &chain, size = evidence_bytes + kPunctuationBytes](
             const std::string& task) mutable -> Result<std::optional<std::string>> {
    auto linked = links_from_server(session)(task);
    if (!linked || !*linked) return linked;
    json::Document document;
    VCP_TRY(read(document, **linked));
    if (size + (*linked)->size() > log::kMaxReceiptBytes) return std::nullopt;
    size += (*linked)->size() + 1;
    chain.push_back(**linked);
    return linked;
  };
}

std::string with_chain(const json::Value& evidence, const std::vector<std::string>& chain) {
  std::string whole;
  json::Writer writer(whole);
  writer.begin_object();
  for (const json::Item member : evidence) writer.key(member.name).raw(member.value.source());
  writer.key("chain").begin_array();
  for (const std::string& linked : chain) writer.raw(linked);
  writer.end_array().end_object();
  return whole;
}

/// Returns `id`, or the last segment if it is the id of a run.
Result<std::string> task_with_result(Session& session, const std::string& id) {
  VCP_TRY_ASSIGN(const auto segments, list_segments(session, id));
  if (segments.empty()) return id;
  VCP_TRY(require_run_result(segments));
  return segments.back().task_id;
}

Result<Exit> get_receipt(Session& session, const GetReceiptArguments& arguments) {
  const auto policy = read_policy(session, arguments.trust, /*quiet=*/true);
  VCP_TRY(policy);
  VCP_TRY_ASSIGN(const auto task, task_with_result(session, arguments.id));
  VCP_TRY_ASSIGN(const auto evidence, fetch_receipt(session, task, arguments.trust, *policy));
  json::Document document;
  VCP_TRY_ASSIGN(const auto object, read(document, evidence));
  const json::Value receipt = object.find("receipt").value_or(object);
  const bool has_chain = !arguments.no_chain && (!text_at(receipt, "previous").empty() ||
                                                 !text_at(receipt, "sources").empty());
  std::vector<std::string> chain;
  const auto report = run_receipt_check(
      evidence, *policy, expect_task(task),
      has_chain ? recording_links(session, evidence.size(), chain) : links_among({}));
  if (!report && report.error().code != Code::invalid) return std::unexpected(report.error());

  // A receipt that fails its check is evidence against the server, so it is still printed.
  Result<Exit> printed = print((has_chain ? with_chain(object, chain) : evidence) + "\n");
  warn_if_forgeable(receipt.source());
  if (receipt_wants_next(receipt)) print_task_notes(session, task);
  if (report) return printed;
  if (has_log_key(arguments.trust) || !policy->witnesses.empty()) {
    return std::unexpected(report.error());
  }
  std::cerr << "vcp: warning: " << report.error().message << '\n';
  return printed;
}

void add_receipts_get(const Group& receipts) {
  const auto arguments = std::make_shared<GetReceiptArguments>();
  CLI::App* verb = receipts.add(
      {"get", "Print a task's receipt, with proof that it is in the log", kId, "> receipt.json"},
      arguments, get_receipt);
  verb->add_flag("--no-chain", arguments->no_chain,
                 "omit the receipts of the tasks that this one depends on");
  begin_options(*verb, "Trust in the log");
  declare_trust(*verb, arguments->trust);
  declare_witness_wait(*verb, arguments->trust);
}

}  // namespace

void add_receipts(const Group& root, const ConnectionSettings& settings,
                  const wasm::CompilerProgram& compiler) {
  const Group receipts =
      root.add_group("receipts", "Get and verify receipts, and monitor their log",
                     {"TASK_OR_RUN", "a completed task, or the set id of a run"});
  add_receipts_get(receipts);
  add_receipts_export(receipts, settings);
  add_receipts_verify(receipts);
  add_receipts_monitor(receipts);
  add_receipts_replay(receipts, compiler);
}

}  // namespace vcp::cli
