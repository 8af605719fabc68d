// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/run.hpp"

#include "vcp/model/protocol/member_reader.hpp"

namespace vcp::model {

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
    protocol::MemberReader reader(fields);
    const auto read_member = [&reader](const RunField& field, auto& member) {
      // The reader treats null as absent.
      const bool required = field.version == 1 && field.if_empty != "null";
      reader(member, {.name = field.name, .required = required});
    };
    RecordedRun run;
    RunInputs::for_each_member(read_member, run.inputs);
    RunResult::for_each_member(read_member, run.result);
    return run;
  };
  return protocol::read_object(receipt, read, protocol::Strictness::lenient);
}

}  // namespace vcp::model
