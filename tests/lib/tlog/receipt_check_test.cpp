// SPDX-License-Identifier: Apache-2.0
#include "vcp/log/receipt_check.hpp"

#include <gtest/gtest.h>

#include <cstddef>
#include <fstream>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "support/paths.hpp"

namespace vcp::log {
namespace {

using Vectors = nlohmann::json;

const Vectors& receipt_vectors() {
  static const Vectors all =
      Vectors::parse(std::ifstream(in_tests("lib/tlog/vectors/receipts.json")));
  return all;
}

Vectors patched_case(Vectors base, const Vectors& patch) {
  for (const Vectors& step : patch) {
    const Vectors::json_pointer pointer(step.at(0).get<std::string>());
    if (step.size() > 1) {
      base[pointer] = step.at(1);
    } else {
      base = base.patch(Vectors::array({{{"op", "remove"}, {"path", step.at(0)}}}));
    }
  }
  return base;
}

TrustPolicy policy_of_case(const Vectors& test) {
  TrustPolicy policy{.keys = parse_verifier_keys(test.at("keys").get<std::string>()).value(),
                     .max_links = test.at("max_links").get<std::size_t>()};
  const auto witnesses = test.at("witnesses").get<std::string>();
  if (!witnesses.empty()) policy.witnesses = parse_witness_keys(witnesses).value();
  if (!test.at("required").is_null()) policy.required = test.at("required").get<std::size_t>();
  return policy;
}

Result<ReceiptReport> check_case(const Vectors& test, const FetchReceipt& fetch) {
  const Expectation expectation{.asked = test.at("asked").dump(),
                                .reported = test.at("reported").dump(),
                                .received = test.at("received").dump()};
  return check_receipt(test.at("evidence").dump(2), policy_of_case(test), expectation, fetch);
}

Result<ReceiptReport> check_case(const Vectors& test) {
  return check_case(test, [&test](const std::string& id) -> Result<std::optional<std::string>> {
    if (!test.at("linked").contains(id)) return std::nullopt;
    return test.at("linked").at(id).dump();
  });
}

/// Returns the outcome in the form of a vector's `expect`.
Vectors outcome_of_case(const Vectors& test) {
  const Result<ReceiptReport> report = check_case(test);
  if (!report) return {{"fails", report.error().fields.at(0).pointer.substr(1)}};
  return {{"not_compared", report->not_compared},
          {"weakest", to_string(report->weakest.level)},
          {"bounded", report->bounded}};
}

TEST(ReceiptCheck, PassesTheSharedVectors) {
  ASSERT_FALSE(receipt_vectors().at("vectors").empty());
  for (const Vectors& vector : receipt_vectors().at("vectors")) {
    const Vectors& base = receipt_vectors().at("bases").at(vector.at("base").get<std::string>());
    Vectors expected =
        vector.at("expect").contains("fails") ? Vectors::object() : base.at("expect");
    expected.update(vector.at("expect"));
    EXPECT_EQ(outcome_of_case(patched_case(base, vector.at("patch"))).dump(), expected.dump())
        << vector.at("base") << ", " << vector.at("name");
  }
}

TEST(ReceiptCheck, NamesTheTaskThatIsTheWeakestLink) {
  const Result<ReceiptReport> report = check_case(receipt_vectors().at("bases").at("chain"));
  ASSERT_TRUE(report);
  EXPECT_EQ(report->weakest.task_id, "01a2b18f-0000-7000-8000-000000000014");
  EXPECT_EQ(report->links, 3U);
}

TEST(ReceiptCheck, AReceiptThatCannotBeFetchedIsNotTakenForGone) {
  const auto unreachable = [](const std::string&) -> Result<std::optional<std::string>> {
    return fail(Code::io, "no connection");
  };
  const auto report = check_case(receipt_vectors().at("bases").at("chain"), unreachable);
  ASSERT_FALSE(report);
  EXPECT_EQ(report.error().code, Code::io);
}

TEST(ReceiptCheck, AnExpectationMustBeAnObject) {
  Vectors test = receipt_vectors().at("bases").at("gang");
  test["asked"] = Vectors::array();
  const Result<ReceiptReport> report = check_case(test);
  ASSERT_FALSE(report);
  EXPECT_EQ(report.error().code, Code::malformed);
}

}  // namespace
}  // namespace vcp::log
