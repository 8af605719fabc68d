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
/// receipts it depends on. The rules are in docs/reference/receipts.md, "Checking a receipt".
namespace vcp::log {

/// How a result was verified, from the weakest level to the strongest.
enum class Assurance : std::uint8_t { unknown, unchecked, quorum, refereed, rechecked, proof };

[[nodiscard]] std::string_view to_string(Assurance level);
[[nodiscard]] std::optional<Assurance> parse_assurance(std::string_view name);

inline constexpr std::size_t kMaxLinks = 1'000;

/// The keys and witnesses that a check trusts.
struct TrustPolicy {
  std::vector<VerifierKey> keys;
  std::vector<WitnessKey> witnesses = {};
  std::optional<std::size_t> required = {};  ///< number of witnesses that must cosign; default: all
  std::size_t max_links = kMaxLinks;         ///< maximum number of linked receipts to fetch

  [[nodiscard]] std::size_t required_witnesses() const {
    return required.value_or(count_witnesses(witnesses));
  }
};

/// Counts the policy's witnesses that cosigned a checkpoint. The log never counts as its own
/// witness. Fails with `invalid` if one of their cosignatures is invalid, or like `parse_note`.
[[nodiscard]] Result<std::size_t> count_cosigners(std::string_view checkpoint,
                                                  const TrustPolicy& policy);

/// The values to compare a receipt with. Each string is a JSON object keyed by rule name, such as
/// `{"argv": ["-n"], "input": {"sha256": "sha256:…", "size": 5}}`. File lists have the form
/// `[{"path", "sha256", "size"}]`, and `args` is a string that contains JSON. In `limits`, null
/// stands for a limit that the submission left out.
struct Expectation {
  std::string asked = "{}";     ///< the request, from the user's own records
  std::string reported = "{}";  ///< the request, as the server describes it
  std::string received = "{}";  ///< the result, as the user read it
};

/// Returns a task's receipt with its evidence, or nullopt if it is unavailable.
using FetchReceipt = std::function<Result<std::optional<std::string>>(const std::string& task_id)>;

struct WeakestLink {
  Assurance level = Assurance::unknown;
  std::string task_id = {};
  std::string reason = {};  ///< why the level is `unknown`, such as "it has no receipt"
};

/// The result of a successful check, including what could not be compared.
struct ReceiptReport {
  VerifiedReceipt verified;
  std::size_t cosigners = 0;
  std::vector<std::string> compared = {};      ///< the names that matched, in rule order
  std::vector<std::string> not_compared = {};  ///< sorted
  WeakestLink weakest = {};
  std::size_t links = 0;  ///< number of linked receipts requested
  bool bounded = false;   ///< whether the chain has more than `max_links` linked receipts
};

/// Checks `evidence`, which has the form that `verify_receipt` accepts. The first failing step
/// yields `invalid` with one field, whose pointer is "/" followed by the step's name. Errors from
/// `fetch` are propagated. An expectation that is not a JSON object yields `malformed`.
[[nodiscard]] Result<ReceiptReport> check_receipt(std::string_view evidence,
                                                  const TrustPolicy& policy,
                                                  const Expectation& expectation,
                                                  const FetchReceipt& fetch);

}  // namespace vcp::log
