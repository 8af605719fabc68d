// SPDX-License-Identifier: Apache-2.0
#include "check.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "records/codec.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

std::span<const std::string_view> names_of(CheckStatus) {
  static constexpr std::array<std::string_view, 3> kNames{"running", "finished", "cancelled"};
  return kNames;
}

std::optional<std::uint32_t> row_index_of(const model::Task& row) {
  if (!row.spec->set || row.spec->is_set_a_run()) return std::nullopt;
  return row.spec->set->index;
}

void Check::add(CheckFinding finding) {
  using model::CheckOutcome;
  if (findings.size() < kMaxFindings) return findings.push_back(std::move(finding));
  const auto lesser =
      std::ranges::find(findings, CheckOutcome::not_compared, &CheckFinding::outcome);
  if (finding.outcome == CheckOutcome::wrong && lesser != findings.end()) {
    *lesser = std::move(finding);
  }
}

std::string check_key(const model::WorkId& stage) {
  return std::string(kCheckKeys).append(stage.view());
}

std::string checked_rows_key(const model::WorkId& stage) {
  return std::string(kCheckedRowsKeys).append(stage.view());
}

std::string encode(const Check& check) { return encode_record<kRecordVersion>(check); }
std::string encode(const CheckedRows& rows) { return encode_record<kRecordVersion>(rows); }

Result<Check> decode_check(std::string_view bytes) { return decode_record<Check>(bytes, "check"); }

Result<CheckedRows> decode_checked_rows(std::string_view bytes) {
  return decode_record<CheckedRows>(bytes, "list of checked rows");
}

Result<Check> read_check(const store::Backend& backend, const model::WorkId& stage) {
  VCP_TRY_ASSIGN(const auto stored, backend.get(store::Table::meta, check_key(stage)));
  if (!stored) return fail(Code::not_found, "no check of it has been ordered");
  return decode_check(*stored);
}

}  // namespace vcp::server
