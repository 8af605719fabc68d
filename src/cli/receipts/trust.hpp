// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/session.hpp"
#include "vcp/base/result.hpp"
#include "vcp/log/receipt_check.hpp"

/// Code shared by the `vcp receipts` subcommands: trusted keys, and fetching and checking receipts.
namespace vcp::cli {

struct TrustArguments {
  std::string key = {};
  std::vector<std::string> witnesses = {};
  std::optional<std::size_t> required = {};
  std::uint32_t wait_sec = 30;
};

/// Returns whether `--key` or VCP_LOG_KEY names the log's key.
[[nodiscard]] bool has_log_key(const TrustArguments& arguments);

/// Declares `--key`, `--witness` and `--witnesses`.
void declare_trust(CLI::App& verb, TrustArguments& arguments);

/// Declares `--wait`, for the subcommands that fetch cosignatures from the server.
void declare_witness_wait(CLI::App& verb, TrustArguments& arguments);

/// Reads the trusted keys. If no log key is given, uses the server's and warns unless `quiet`.
[[nodiscard]] Result<log::TrustPolicy> read_policy(Session& session,
                                                   const TrustArguments& arguments,
                                                   bool quiet = false);

/// Counts and names the witnesses that a checkpoint lacks. Returns "" if enough have cosigned it.
[[nodiscard]] Result<std::string> find_witness_shortfall(const std::string& checkpoint,
                                                         const log::TrustPolicy& policy);

/// Calls `find_shortfall` until it returns "". Fails with `timed_out` when `--wait` expires.
[[nodiscard]] Result<> await_witnesses(const TrustArguments& arguments,
                                       const std::function<Result<std::string>()>& find_shortfall);

/// Returns the receipt at `target` with its evidence, once the required witnesses have cosigned it.
[[nodiscard]] Result<std::string> fetch_evidence(Session& session, const std::string& target,
                                                 const TrustArguments& arguments,
                                                 const log::TrustPolicy& policy);

/// Calls `fetch_evidence` for a task.
[[nodiscard]] Result<std::string> fetch_receipt(Session& session, const std::string& task,
                                                const TrustArguments& arguments,
                                                const log::TrustPolicy& policy);

/// Returns a callback that fetches linked receipts from the server. `session` must outlive it.
[[nodiscard]] log::FetchReceipt links_from_server(Session& session);

/// Returns a callback that looks up linked receipts in `receipts`, which is keyed by task id.
[[nodiscard]] log::FetchReceipt links_among(std::map<std::string, std::string> receipts);

/// Returns the expectation that a receipt belongs to this task.
[[nodiscard]] log::Expectation expect_task(const std::string& task);

/// Returns the id in lower case, as it appears in receipts.
[[nodiscard]] std::string canonical_task_id(const std::string& typed);

/// Returns whether `error` comes from the named step of the receipt check.
[[nodiscard]] bool failed_in(const Error& error, std::string_view step);

/// Returns what to append to the error about a receipt that no trusted key has signed, or "".
[[nodiscard]] std::string explain_signer_of(const std::string& evidence,
                                            const log::TrustPolicy& policy);

/// Calls log::check_receipt, and makes its error safe to print.
[[nodiscard]] Result<log::ReceiptReport> run_receipt_check(const std::string& evidence,
                                                           const log::TrustPolicy& policy,
                                                           const log::Expectation& expectation,
                                                           const log::FetchReceipt& fetch);

/// Warns if the receipt's proof is under a development key.
void warn_if_forgeable(std::string_view receipt);

/// Prints the number of cosigning witnesses and the weakest link to standard error.
void print_assurance(const log::ReceiptReport& report, const log::TrustPolicy& policy);

}  // namespace vcp::cli
