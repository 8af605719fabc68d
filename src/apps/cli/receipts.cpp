// SPDX-License-Identifier: Apache-2.0
// `vcp receipts`, and its verb `get`.
#include "cli/receipts.hpp"

#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "cli/fields.hpp"
#include "cli/print.hpp"
#include "cli/receipts_trust.hpp"
#include "vcp/base/json.hpp"

namespace vcp::cli {

namespace {

struct GetReceiptArguments {
  std::string task;
  TrustArguments trust;
  bool no_chain = false;
};

/// Returns the receipts that a check of `evidence` asks for, as a JSON array, so that the check can
/// be made offline. Those that would make the file too large to check are left out.
Result<std::string> collect_chain(Session& session, const std::string& evidence,
                                  const log::TrustPolicy& policy) {
  std::string chain;
  json::Writer writer(chain);
  writer.begin_array();
  const auto record = [&](const std::string& task) -> Result<std::optional<std::string>> {
    constexpr std::size_t kPunctuationBytes = 64;
    auto linked = links_from_server(session)(task);
    if (!linked || !*linked) return linked;
    json::Document document;
    if (const auto object = read(document, **linked); !object) {
      return std::unexpected(object.error());
    }
    const std::size_t size = evidence.size() + chain.size() + (*linked)->size();
    if (size + kPunctuationBytes > log::kMaxReceiptBytes) return std::nullopt;
    writer.raw(**linked);
    return linked;
  };
  const auto report = run_receipt_check(evidence, policy, {}, record);
  if (!report && report.error().code != Code::invalid) return std::unexpected(report.error());
  // A receipt that fails its check is evidence against the server, so it is still printed.
  if (!report) std::cerr << "vcp: warning: " << report.error().message << '\n';
  writer.end_array();
  return chain;
}

Result<Exit> get_receipt(Session& session, const GetReceiptArguments& arguments) {
  const auto policy = read_policy(session, arguments.trust, /*quiet=*/true);
  if (!policy) return std::unexpected(policy.error());
  const auto evidence = fetch_receipt(session, arguments.task, arguments.trust, *policy);
  if (!evidence) return std::unexpected(evidence.error());
  json::Document document;
  const auto object = read(document, *evidence);
  if (!object) return std::unexpected(object.error());
  const bool has_links =
      !text_at(*object, "receipt.previous").empty() || !text_at(*object, "receipt.sources").empty();
  if (!has_links || arguments.no_chain) return print(*evidence + "\n");

  const auto chain = collect_chain(session, *evidence, *policy);
  if (!chain) return std::unexpected(chain.error());
  std::string whole;
  json::Writer writer(whole);
  writer.begin_object();
  for (const json::Item member : *object) writer.key(member.name).raw(member.value.source());
  writer.key("chain").raw(*chain).end_object();
  return print(whole + "\n");
}

void add_receipts_get(CLI::App& group, Commands& commands) {
  const auto arguments = std::make_shared<GetReceiptArguments>();
  CLI::App* const verb =
      group.add_subcommand("get", "Print a task's receipt, with proof that it is in the log");
  verb->add_option("id", arguments->task, "a completed task")->type_name("TASK")->required();
  verb->add_flag("--no-chain", arguments->no_chain,
                 "leave out the receipts of the tasks that it rests on");
  declare_trust(*verb, arguments->trust);
  declare_witness_wait(*verb, arguments->trust);
  commands.push_back(
      {verb, [arguments](Session& session) { return get_receipt(session, *arguments); }});
}

}  // namespace

void add_receipts(CLI::App& app, Commands& commands, const wasm::CompilerProgram& compiler) {
  CLI::App* const group =
      app.add_subcommand("receipts", "Get and verify receipts, and monitor their log");
  add_receipts_get(*group, commands);
  add_receipts_verify(*group, commands);
  add_receipts_monitor(*group, commands);
  add_receipts_replay(*group, commands, compiler);
}

}  // namespace vcp::cli
