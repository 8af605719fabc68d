// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <CLI/CLI.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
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

/// Declares `--key`, `--witness` and `--witnesses`, and returns the first.
CLI::Option* declare_trust(CLI::App& verb, TrustArguments& arguments);

/// Declares `--wait`, for the verbs that get cosignatures from the server.
void declare_witness_wait(CLI::App& verb, TrustArguments& arguments);

/// Reads the keys. Without `--key`, asks the server for its own and says so, unless `quiet`.
[[nodiscard]] Result<log::TrustPolicy> read_policy(Session& session,
                                                   const TrustArguments& arguments,
                                                   bool quiet = false);

/// Calls `is_cosigned` until it returns true. Fails with `timed_out` after the time of `--wait`.
[[nodiscard]] Result<> await_witnesses(const TrustArguments& arguments,
                                       const std::function<Result<bool>()>& is_cosigned);

/// Returns a task's receipt with its evidence, once the required witnesses have cosigned it.
[[nodiscard]] Result<std::string> fetch_receipt(Session& session, const std::string& task,
                                                const TrustArguments& arguments,
                                                const log::TrustPolicy& policy);

/// Returns a function that gets linked receipts from the server. `session` must outlive it.
[[nodiscard]] log::FetchReceipt links_from_server(Session& session);

/// Calls log::check_receipt, and makes its error safe to print.
[[nodiscard]] Result<log::ReceiptReport> run_receipt_check(const std::string& evidence,
                                                           const log::TrustPolicy& policy,
                                                           const log::Expectation& expectation,
                                                           const log::FetchReceipt& fetch);

/// Tells standard error of the witnesses and of the weakest link.
void tell_assurance(const log::ReceiptReport& report, const log::TrustPolicy& policy);

}  // namespace vcp::cli
