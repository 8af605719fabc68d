// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/run.hpp"

#include <concepts>

#include "vcp/base/text/number.hpp"
#include "vcp/model/protocol/member_reader.hpp"

namespace vcp::model {

namespace {

std::optional<std::uint64_t> parse_quoted_count(std::string_view digits) {
  return parse_number(digits);
}

/// Reads the members of a record as a receipt has them, where a large count is a string.
template <class Record>
void read_recorded(protocol::Fields& fields, Record& record) {
  protocol::MemberReader reader(fields);
  const auto read_member = [&]<class T>(const RunField& field, T& member) {
    [[maybe_unused]] const std::string_view name = field.name.text();
    if constexpr (std::same_as<T, RunLimits>) {
      if (auto limits = fields.object(name)) return read_recorded(*limits, member);
    } else if constexpr (std::same_as<T, std::uint64_t>) {
      if (const auto value = fields.value(name); value && value->is(json::Kind::string)) {
        member = fields.choice(name, parse_quoted_count).value_or(0);
        return;
      }
    }
    // The reader treats null as absent.
    const bool required = field.version == 1 && field.if_empty != "null";
    reader(member, {.name = field.name, .required = required});
  };
  Record::for_each_member(read_member, record);
}

}  // namespace

HashedContent hashed(const Payload& payload) {
  return {payload.content ? *payload.content : sha256(payload.bytes), payload.size};
}

HashedContent hashed(const TaskFiles& files) { return {files.sha256(), files.size()}; }

bool agree(const RunResult& a, const RunResult& b) {
  bool same = true;
  const auto compare = [&same](const RunField& field, const auto& one, const auto& other) {
    if (field.is_compared && one != other) same = false;
  };
  RunResult::for_each_member(compare, a, b);
  return same;
}

Result<RecordedRun> read_run(json::Value receipt) {
  const auto read = [](protocol::Fields& fields) {
    RecordedRun run;
    read_recorded(fields, run.inputs);
    read_recorded(fields, run.result);
    return run;
  };
  return protocol::read_object(receipt, read, protocol::Strictness::lenient);
}

}  // namespace vcp::model
