// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "nodes/lease.hpp"
#include "state/receipts/receipt_log.hpp"
#include "vcp/model/protocol/member_writer.hpp"
#include "vcp/model/task.hpp"

/// Builds completed tasks with fixed ids and times, so that their receipts are reproducible.
namespace vcp::server::samples {

template <class Id>
Id id(std::uint8_t byte) {
  Id made;
  made.bytes.fill(byte);
  return made;
}

inline model::Payload payload(std::string_view bytes) {
  return {.bytes = std::string(bytes), .content = {}, .size = bytes.size()};
}

inline model::TaskFiles files() {
  return {.list = {{.path = "a.txt", .size = 2, .sha256 = sha256("ab")},
                   {.path = "b/c", .content = 1, .offset = 7, .size = 9, .sha256 = sha256("c")}},
          .contents = {payload("ab"), {.bytes = {}, .content = sha256("blob"), .size = 16}}};
}

inline model::WrittenFiles result_files() { return {files(), files().sha256()}; }

inline model::TaskSpec spec() {
  model::TaskSpec made;
  made.owner = "ann";
  made.module = sha256("module");
  return made;
}

/// Returns a result with the members that a run of `spec` produces.
inline model::TaskResult result(const model::TaskSpec& spec) {
  model::TaskResult made;
  made.output = payload("output");
  made.output_sha256 = sha256("output");
  made.gas_used = 1'234;
  if (spec.keeps_files()) made.written = result_files();
  if (spec.segment) made.segment = model::Segment{.clock_ns = 9'000};
  if (spec.verification.proof) made.proof = model::Evidence{.id = sha256("proof"), .document = {}};
  return made;
}

/// Returns a task in which every rank has returned `result`.
inline model::Task completed(model::TaskSpec spec, model::TaskResult result) {
  model::Task task;
  task.id = id<TaskId>(1);
  task.status = model::TaskStatus::completed;
  task.created_at = Time(Duration(1'700'000'000'000));
  task.updated_at = task.created_at + Duration(1'500);
  task.assembled = std::make_shared<const model::TaskResult>(std::move(result));
  for (std::uint32_t rank = 0; rank < spec.requirements.min_nodes; ++rank) {
    const model::Lease lease{.node = {"node-" + std::to_string(rank)},
                             .epoch = Epoch{rank + 1},
                             .rank = rank,
                             .granted_at = task.created_at};
    task.node_results.push_back({.lease = lease,
                                 .detail = {},
                                 .result = task.assembled,
                                 .judgement = model::Judgement::accepted});
  }
  if (spec.has_checkpoints()) task.stretches = model::Stretches{};
  task.spec = std::make_shared<const model::TaskSpec>(std::move(spec));
  return task;
}

inline model::Task completed(const model::TaskSpec& spec) { return completed(spec, result(spec)); }

inline std::string receipt(const model::Task& task) {
  return render_receipt(task, "engine", "salt");
}

/// Returns the JSON of the first rank's lease.
inline std::string lease(const model::Task& task) {
  const model::Payload& input = task.spec->standard_input();
  return protocol::to_json(to_lease(task, task.node_results.front().lease, Duration(30'000),
                                    {.bytes = input.bytes, .as_blob = input.content.has_value()}));
}

}  // namespace vcp::server::samples
