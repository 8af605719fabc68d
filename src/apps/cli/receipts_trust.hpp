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

#include "cli/session.hpp"
#include "vcp/base/result.hpp"
#include "vcp/log/receipt_check.hpp"

/// What the verbs of `vcp receipts` share: whom they trust, and how they fetch and check receipts.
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

/// Declares `--wait`, for the verbs that get cosignatures from the server.
void declare_witness_wait(CLI::App& verb, TrustArguments& arguments);

/// Reads the keys. Without a log key, asks the server for its own and says so, unless `quiet`.
[[nodiscard]] Result<log::TrustPolicy> read_policy(Session& session,
                                                   const TrustArguments& arguments,
                                                   bool quiet = false);

/// Counts and names the witnesses that a checkpoint lacks. Returns "" if enough have cosigned it.
[[nodiscard]] Result<std::string> find_witness_shortfall(const std::string& checkpoint,
                                                         const log::TrustPolicy& policy);

/// Calls `find_shortfall` until it returns "". Fails with `timed_out` after the time of `--wait`.
[[nodiscard]] Result<> await_witnesses(const TrustArguments& arguments,
                                       const std::function<Result<std::string>()>& find_shortfall);

/// Returns a task's receipt with its evidence, once the required witnesses have cosigned it.
[[nodiscard]] Result<std::string> fetch_receipt(Session& session, const std::string& task,
                                                const TrustArguments& arguments,
                                                const log::TrustPolicy& policy);

/// Returns a function that gets linked receipts from the server. `session` must outlive it.
[[nodiscard]] log::FetchReceipt links_from_server(Session& session);

/// Returns a function that finds linked receipts among these, which are given by their tasks' ids.
[[nodiscard]] log::FetchReceipt links_among(std::map<std::string, std::string> receipts);

/// Returns the expectation that a receipt is that of this task.
[[nodiscard]] log::Expectation expect_task(const std::string& task);

/// Returns the id as receipts spell it, in lower case.
[[nodiscard]] std::string spelled_task_id(const std::string& typed);

/// Returns whether a check failed in the step of this name.
[[nodiscard]] bool failed_in(const Error& error, std::string_view step);

/// Calls log::check_receipt, and makes its error safe to print.
[[nodiscard]] Result<log::ReceiptReport> run_receipt_check(const std::string& evidence,
                                                           const log::TrustPolicy& policy,
                                                           const log::Expectation& expectation,
                                                           const log::FetchReceipt& fetch);

/// Tells standard error of the witnesses and of the weakest link.
void tell_assurance(const log::ReceiptReport& report, const log::TrustPolicy& policy);

}  // namespace vcp::cli
