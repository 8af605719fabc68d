// SPDX-License-Identifier: Apache-2.0
#include "reuse.hpp"

#include <algorithm>

#include "record_members.hpp"
#include "vcp/base/big_endian.hpp"
#include "vcp/base/json.hpp"

namespace vcp::coordinator {

using mesh::TaskSpec;
using mesh::VerificationMode;
using store::Table;

namespace {

bool can_be_shared(const TaskSpec& spec) {
  return !spec.training && !spec.segments && spec.type != mesh::TaskType::zk_proof &&
         spec.verification.mode != VerificationMode::proof;
}

/// Whether an answer that was verified like this is good enough for who asks for that.
bool is_as_sure(const mesh::Verification& had, const mesh::Verification& wanted) {
  if (had.mode != wanted.mode || had.distinct_owners < wanted.distinct_owners) return false;
  switch (wanted.mode) {
    case VerificationMode::quorum:
      return had.agree >= wanted.agree && had.adaptive <= wanted.adaptive;
    case VerificationMode::recheck:
      return had.probability >= wanted.probability;
    case VerificationMode::automatic:
      return had.max_wrong <= wanted.max_wrong;
    default:
      return true;
  }
}

/// Where the answer of a task comes from, by its stored receipt.
mesh::Reused to_reused(const mesh::Task& task, std::string_view record) {
  mesh::Reused reused{.task = task.id, .receipt = *task.receipt, .engine = ""};
  json::Document document;
  const auto receipt = document.parse(record.substr(sizeof(std::uint64_t)));
  if (!receipt) return reused;
  if (const auto engine = receipt->find("engine")) reused.engine = engine->as_string().value_or("");
  if (const auto seed = receipt->find("seed")) reused.seed = seed->as_uint64();
  return reused;
}

/// The record in the oldest version that has all that the task uses: its digest is a key in the
/// store, and stays the same when later releases add members.
std::string lasting_record(const TaskSpec& essence) {
  return essence.keeps_files() || essence.seed ? encode_record<3>(essence)
                                               : encode_record<2>(essence);
}

}  // namespace

std::string equality_key(const TaskSpec& spec) {
  if (!can_be_shared(spec)) return {};
  TaskSpec essence;  // without all that does not change what a run gives
  essence.module = spec.module;
  essence.function = spec.function;
  essence.args = spec.args;
  essence.argv = spec.argv;
  essence.env = spec.env;
  essence.input.content = spec.input.content ? *spec.input.content : sha256(spec.input.bytes);
  essence.requirements.min_nodes = spec.requirements.min_nodes;
  essence.limits = spec.limits;
  essence.verification.mode = spec.verification.mode;
  essence.parameters = spec.parameters;
  essence.seed = spec.seed;  // without one, any randomness will do
  if (spec.files) {
    mesh::TaskFiles files;
    for (const mesh::TaskFile& file : spec.files->list) {
      files.list.push_back({.path = file.path, .size = file.size, .sha256 = file.sha256});
    }
    essence.files = std::move(files);
  }
  return owned_key(spec.owner, sha256(lasting_record(essence)).view());
}

std::vector<const mesh::Payload*> payloads_of(const mesh::Task& task) {
  std::vector<const mesh::Payload*> all;
  for (const mesh::Answer& answer : task.answers) {
    for (const mesh::Payload* payload : answer.result->payloads()) all.push_back(payload);
  }
  if (task.assembled && task.assembled->output.content) all.push_back(&task.assembled->output);
  return all;
}

Result<std::optional<Equal>> find_equal(const store::Backend& backend, const TaskStore& tasks,
                                        const TaskSpec& spec) {
  const std::string key = equality_key(spec);
  if (key.empty()) return std::nullopt;
  const auto known = backend.get(Table::equal, key);
  if (!known) return std::unexpected(known.error());
  TaskId id;
  if (!*known || (*known)->size() != id.bytes.size()) return std::nullopt;
  std::ranges::copy(**known, id.bytes.begin());
  const auto task = tasks.find(id);
  if (!task) return std::unexpected(task.error());
  if (!*task || !(*task)->receipt || !is_as_sure((*task)->spec->verification, spec.verification)) {
    return std::nullopt;
  }
  if ((*task)->reused) return Equal{.task = *task, .reused = *(*task)->reused};
  const auto receipt = backend.get(Table::receipts, id.view());
  if (!receipt) return std::unexpected(receipt.error());
  if (!*receipt || (*receipt)->size() < sizeof(std::uint64_t)) return std::nullopt;
  return Equal{.task = *task, .reused = to_reused(**task, **receipt)};
}

}  // namespace vcp::coordinator
