// SPDX-License-Identifier: Apache-2.0
// Checks any receipt that a dishonest log could sign against any request and result. The input is
// {"receipt", "linked", "asked", "reported", "received"}. A link whose receipt_id is "LINKED" leads
// to `linked`, because the fuzzer cannot guess hashes.
#include "vcp/log/receipt_check.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "vcp/base/check.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/random.hpp"
#include "vcp/log/canonical_json.hpp"

namespace {

using namespace vcp;
using namespace vcp::log;

const SignerKey& signer() {
  static SeededRandom random(1);
  static const SignerKey key = SignerKey::generate("log", random).value();
  return key;
}

std::string member_text(json::Value input, std::string_view name) {
  const auto value = input.find(name);
  return value ? std::string(value->source()) : "{}";
}

/// Returns the receipt as the only leaf of a signed tree.
std::string signed_evidence(const std::string& receipt) {
  const Checkpoint checkpoint{.origin = "log",
                              .tree = {.size = 1, .root = leaf_hash(sha256(receipt).view())}};
  return receipt_with_evidence(receipt,
                               {.leaf_index = 0,
                                .tree_size = 1,
                                .inclusion_proof = {},
                                .checkpoint = sign_note(to_text(checkpoint), {&signer(), 1})});
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  json::Document document;
  const auto input = document.parse({reinterpret_cast<const char*>(data), size});
  if (!input) return 0;
  auto receipt = canonical_json(member_text(*input, "receipt"));
  const auto linked = canonical_json(member_text(*input, "linked"));
  if (!receipt || !linked) return 0;
  constexpr std::string_view kMark = "LINKED";
  if (const std::size_t at = receipt->find(kMark); at != std::string::npos) {
    receipt->replace(at, kMark.size(), sha256(*linked).to_string());
  }

  const TrustPolicy policy{.keys = {signer().verifier()}, .max_links = 3};
  const Expectation expectation{.asked = member_text(*input, "asked"),
                                .reported = member_text(*input, "reported"),
                                .received = member_text(*input, "received")};
  const auto fetch = [&linked](const std::string&) -> Result<std::optional<std::string>> {
    return signed_evidence(*linked);
  };
  const auto report = check_receipt(signed_evidence(*receipt), policy, expectation, fetch);
  if (!report) return 0;
  VCP_CHECK(report->links <= policy.max_links);
  VCP_CHECK(!report->bounded || report->weakest.level == Assurance::unknown);
  for (const std::string& name : report->compared) {
    VCP_CHECK(!std::ranges::binary_search(report->not_compared, name));
  }
  return 0;
}
