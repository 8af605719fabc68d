// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "vcp/base/result.hpp"
#include "vcp/log/cosignature.hpp"
#include "vcp/log/note.hpp"
#include "vcp/log/receipt.hpp"

/// The full check of a receipt: against the log, its witnesses, the request, the result and the
/// receipts that it rests on. The rules are in docs/transparency-log.md, "Checking a receipt".
namespace vcp::log {

/// How a result was verified, from the weakest level to the strongest.
enum class Assurance : std::uint8_t { unknown, unchecked, quorum, refereed, rechecked, proof };

[[nodiscard]] std::string_view to_string(Assurance level);
[[nodiscard]] std::optional<Assurance> parse_assurance(std::string_view name);

inline constexpr std::size_t kMaxLinks = 1'000;

/// Whom a check trusts.
struct TrustPolicy {
  std::vector<VerifierKey> keys;
  std::vector<WitnessKey> witnesses = {};
  std::optional<std::size_t> required = {};  ///< witnesses that must have cosigned; by default, all
  std::size_t max_links = kMaxLinks;         ///< linked receipts that the check may ask for

  [[nodiscard]] std::size_t required_witnesses() const {
    return required.value_or(count_witnesses(witnesses));
  }
};

/// Counts the policy's witnesses that cosigned a checkpoint. The log is never its own witness.
/// Fails with `invalid` if a cosignature by one of them is invalid, or as `parse_note` does.
[[nodiscard]] Result<std::size_t> count_cosigners(std::string_view checkpoint,
                                                  const TrustPolicy& policy);

/// What a receipt is compared with. Each text is a JSON object with the names of the rules, such as
/// `{"argv": ["-n"], "input": {"sha256": "sha256:…", "size": 5}}`. Lists of files have the form
/// `[{"path", "sha256", "size"}]`, and `args` is a string that holds JSON.
struct Expectation {
  std::string asked = "{}";     ///< the request, from the user's own records
  std::string reported = "{}";  ///< the request, as the server describes it
  std::string received = "{}";  ///< the result, as the user read it
};

/// Returns the receipt of a task with its evidence, or nothing if that cannot be had.
using FetchReceipt = std::function<Result<std::optional<std::string>>(const std::string& task_id)>;

struct WeakestLink {
  Assurance level = Assurance::unknown;
  std::string task_id = {};
  std::string reason = {};  ///< why the level is `unknown`, such as "it has no receipt"
};

/// What a check that passed has established, and what it has not.
struct ReceiptReport {
  VerifiedReceipt verified;
  std::size_t cosigners = 0;
  std::vector<std::string> compared = {};      ///< the names that match, in the order of the rules
  std::vector<std::string> not_compared = {};  ///< sorted
  WeakestLink weakest = {};
  std::size_t links = 0;  ///< linked receipts that were asked for
  bool bounded = false;   ///< whether the chain has more than `max_links` of them
};

/// Checks `evidence`, which has the form that `verify_receipt` takes. The first step that does not
/// pass fails the check with `invalid` and one field, whose pointer is "/" and the step's name.
/// Errors of `fetch` are passed on, and an expectation that is not a JSON object is `malformed`.
[[nodiscard]] Result<ReceiptReport> check_receipt(std::string_view evidence,
                                                  const TrustPolicy& policy,
                                                  const Expectation& expectation,
                                                  const FetchReceipt& fetch);

}  // namespace vcp::log
