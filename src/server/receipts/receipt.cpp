// SPDX-License-Identifier: Apache-2.0
// Renders receipts. The text is written directly in canonical form, so members must be written in
// the order that RFC 8785 requires: sorted by name.
#include <algorithm>
#include <string>
#include <vector>

#include "receipt_log.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/log/canonical_json.hpp"

namespace vcp::server {

using model::Task;
using model::TaskSpec;
using model::VerificationMode;

namespace {

constexpr std::size_t kUsualReceiptBytes = 1'280;

/// Returns the lowest version that can express the receipt, so that older readers can read as many
/// receipts as possible. Version 2 adds members; version 3 omits some that version 1 requires.
std::uint64_t version_of(const Task& task) {
  const TaskSpec& spec = *task.spec;
  if (spec.is_private()) return 3;
  const auto& proof = spec.verification.proof;
  const bool proved = proof && proof->call;
  return !spec.lineage.is_default() || task.reused || spec.files || spec.keeps_files() ||
                 spec.randomness() || proved
             ? 2
             : 1;
}

void write_content(json::Writer& writer, const Digest& digest, std::uint64_t size) {
  writer.begin_object().member("sha256", digest.text()).member("size", size).end_object();
}

Digest digest_of(const model::Payload& payload) {
  return payload.content ? *payload.content : sha256(payload.bytes);
}

void write_answers(json::Writer& writer, const Task& task) {
  using model::NodeResult;
  writer.begin_array();
  const bool anonymous = task.spec->training && task.spec->training->anonymous;
  for (const NodeResult& node_result : task.node_results) {
    if (anonymous) break;
    writer.begin_object()
        .member("epoch", std::to_underlying(node_result.lease.epoch))
        .member("exit_code", node_result.result->exit_code);
    if (const auto& written = node_result.result->written) {
      writer.member("files_sha256", written->sha256.text());
    }
    if (!task.spec->is_private()) writer.member("gas_used", node_result.result->gas_used);
    writer.member("judgement", to_string(node_result.judgement))
        .member("node_id", node_result.lease.node.value)
        .member("output_sha256", node_result.result->output_sha256.text())
        .member("rank", node_result.lease.rank)
        .member("status", to_string(node_result.outcome))
        .end_object();
  }
  writer.end_array();
}

/// Returns whether any rank was accepted with fewer matching results than the quorum requires.
bool accepted_adaptively(const Task& task) {
  const model::Verification& asked = task.verification();
  if (asked.mode != VerificationMode::quorum || asked.referee || task.rechecked) return false;
  std::vector<std::uint32_t> votes(task.spec->requirements.min_nodes);
  for (const model::NodeResult& node_result : task.node_results) {
    if (node_result.judgement == model::Judgement::accepted) ++votes[node_result.lease.rank];
  }
  return std::ranges::any_of(votes, [&](std::uint32_t count) { return count < asked.agree; });
}

/// Formats a probability as a string, because all numbers in a receipt must be integers.
std::string to_text(double probability) {
  std::string text;
  json::Writer(text).number(probability);
  return text;
}

/// Writes the verification that was actually applied.
void write_verification(json::Writer& writer, const Task& task) {
  const model::Verification& held = task.verification();
  writer.begin_object();
  if (held.mode == VerificationMode::quorum) {
    writer.member("accepted_adaptively", accepted_adaptively(task))
        .member("adaptive", held.adaptive)
        .member("agree", held.agree);
    if (held.distinct_owners) writer.member("distinct_owners", true);
    writer.member("max_replicas", held.max_replicas);
  }
  if (held.proof) {
    writer.key("bind").begin_array();
    for (const std::string& entry : held.proof->bind) writer.string(entry);
    writer.end_array().member("circuit_id", held.proof->circuit.text());
  }
  if (held.proof && held.proof->call) {
    writer.member("constraints_sha256", held.proof->call->r1cs.text());
  }
  writer.member("mode", to_string(held.mode));
  if (held.mode == VerificationMode::recheck) {
    writer.member("probability", to_text(held.probability)).member("rechecked", task.rechecked);
  }
  // A quorum without a referee can have reused the result of one with a referee.
  if (held.referee || (held.mode == VerificationMode::quorum && task.rechecked)) {
    writer.member("rechecked", task.rechecked);
  }
  if (held.referee) writer.member("referee", true);
  if (held.proof) writer.member("proof_id", task.evidence()->id.text());
  if (held.proof && held.proof->call && held.proof->files) {
    writer.member("proving_key_sha256", held.proof->files->proving_key.text());
  }
  writer.end_object();
}

/// Writes the requested verification. For `auto`, adds the chosen plan and its estimated risk.
void write_requested_verification(json::Writer& writer, const Task& task) {
  if (!task.plan) return write_verification(writer, task);
  writer.begin_object()
      .member("estimated_wrong", to_text(task.plan->wrong))
      .member("max_wrong", to_text(task.spec->verification.max_wrong))
      .member("mode", to_string(task.spec->verification.mode))
      .key("plan");
  write_verification(writer, task);
  writer.end_object();
}

void write_link(json::Writer& writer, const model::Link& link) {
  writer.begin_object().key("receipt_id");
  if (link.receipt) {
    writer.string(link.receipt->to_string());
  } else {
    writer.null();
  }
  writer.member("task_id", link.task.text()).end_object();
}

void write_sources(json::Writer& writer, const model::Lineage& lineage) {
  if (lineage.sources.empty()) return;
  writer.key("sources").begin_array();
  for (const model::Link& source : lineage.sources) write_link(writer, source);
  writer.end_array();
  if (lineage.sources_omitted > 0) writer.member("sources_omitted", lineage.sources_omitted);
}

/// Returns the environment as a canonical JSON object, sorted by variable name.
std::string environment(const TaskSpec& spec) {
  if (spec.env.empty()) return "{}";
  std::string object;
  json::Writer writer(object);
  writer.begin_object();
  for (const auto& [name, value] : spec.env) writer.member(name, value);
  writer.end_object();
  return log::canonical_json(object).value();
}

}  // namespace

std::string render_receipt(const Task& task, std::string_view engine, std::string_view salt) {
  const TaskSpec& spec = *task.spec;
  const model::TaskResult& result = *task.result();
  std::string out;
  out.reserve(kUsualReceiptBytes);
  json::Writer writer(out);
  writer.begin_object().key("answers");
  write_answers(writer, task);
  // Written as a string, because arguments may be numbers that canonical JSON cannot represent.
  if (!spec.is_private()) writer.member("args", spec.args.empty() ? "[]" : spec.args);
  writer.key("argv").begin_array();
  for (const std::string& argument : spec.argv) writer.string(argument);
  writer.end_array();
  if (spec.segment) writer.member("clock_ns", spec.segment->clock_ns);
  if (spec.is_private()) writer.member("commitment", spec.verification.proof->call->commitment);
  writer.member("completed_at", rfc3339_text(task.updated_at))
      .member("created_at", rfc3339_text(task.created_at))
      .member("engine", engine);
  writer.key("env").raw(environment(spec));
  writer.member("exit_code", result.exit_code);
  if (spec.files) {
    writer.key("files");
    write_content(writer, spec.files->sha256(), spec.files->size());
  }
  writer.key("function");
  if (spec.function.empty()) {
    writer.null();
  } else {
    writer.string(spec.function);
  }
  if (!spec.is_private()) {
    writer.member("gas_used", result.gas_used).key("input");
    write_content(writer, digest_of(spec.standard_input()), spec.standard_input().size);
  }
  writer.key("limits").begin_object();
  if (spec.keeps_files()) writer.member("files_bytes", spec.limits.files_bytes);
  writer.member("gas", spec.limits.gas)
      .member("memory_mb", spec.limits.memory_mb)
      .member("output_bytes", spec.limits.output_bytes)
      .end_object()
      .member("module_id", spec.module.text())
      .key("output");
  write_content(writer, result.output_sha256, result.output.size);
  if (result.written) {
    writer.key("output_files");
    write_content(writer, result.written->sha256, result.written->files.size());
  }
  writer.member("owner", spec.owner);
  if (const auto& previous = spec.lineage->previous) {
    writer.key("previous");
    write_link(writer, *previous);
  } else if (spec.segment && spec.set && spec.set->index == 0) {
    // Distinguishes a first segment from a later one of release 0.2.0, which omits `previous`.
    writer.member("previous", nullptr);
  }
  if (task.reused) {
    writer.key("reused")
        .begin_object()
        .member("receipt_id", task.reused->receipt.text())
        .member("task_id", task.reused->task.text())
        .end_object();
  }
  writer.member("salt", to_hex(salt));
  const auto seed = task.reused ? task.reused->seed : spec.randomness();
  if (seed) writer.member("seed", *seed);
  writer.member("size", spec.requirements.min_nodes);
  write_sources(writer, *spec.lineage);
  writer.member("task_id", task.id.text())
      .member("task_type", to_string(spec.type))
      .key("verification");
  write_requested_verification(writer, task);
  writer.member("version", version_of(task)).end_object();
  return out;
}

}  // namespace vcp::server
